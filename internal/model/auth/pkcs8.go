package auth

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"hash"
	"slices"
	"unicode/utf16"
)

// Encrypted private keys (PKCS #8, RFC 5958) as openssl writes them: PBES2 with PBKDF2 and a
// block cipher in CBC mode (RFC 8018), or PBE-SHA1-3DES (RFC 7292), which Kafka's documentation uses.
// Other schemes are rejected.

// encryptedKey is EncryptedPrivateKeyInfo of RFC 5958.
type encryptedKey struct {
	Algorithm pkix.AlgorithmIdentifier
	Data      []byte
}

type pbes2Parameters struct{ KeyDerivation, Cipher pkix.AlgorithmIdentifier }

type pbkdf2Parameters struct {
	Salt       []byte
	Iterations int
	KeyBytes   int                      `asn1:"optional"`
	Hash       pkix.AlgorithmIdentifier `asn1:"optional"`
}

// maxKeyIterations limits the time that decrypting a key file can take at startup.
const maxKeyIterations = 1_000_000

var errKeyScheme = errors.New("the private key's encryption is not supported; convert it with openssl pkcs8 -topk8 -v2 aes-256-cbc")

// keyHashes are the hash functions of PBKDF2 by object identifier. The default is SHA-1.
var keyHashes = map[string]func() hash.Hash{
	"": sha1.New, "1.2.840.113549.2.7": sha1.New, "1.2.840.113549.2.9": sha256.New, "1.2.840.113549.2.11": sha512.New,
	"1.2.840.113549.2.8": sha256.New224, "1.2.840.113549.2.10": sha512.New384,
}

// keyCiphers are the block ciphers by object identifier.
var keyCiphers = map[string]struct {
	keyBytes int
	open     func(key []byte) (cipher.Block, error)
}{
	"2.16.840.1.101.3.4.1.2":  {16, aes.NewCipher},
	"2.16.840.1.101.3.4.1.22": {24, aes.NewCipher},
	"2.16.840.1.101.3.4.1.42": {32, aes.NewCipher},
	"1.2.840.113549.3.7":      {24, des.NewTripleDESCipher},
}

// decryptPKCS8 decrypts a private key.
func decryptPKCS8(der []byte, password string) ([]byte, error) {
	var encrypted encryptedKey
	if _, err := asn1.Unmarshal(der, &encrypted); err != nil {
		return nil, errKeyScheme
	}
	if password == "" {
		return nil, errors.New("the private key is encrypted, but ssl.key.password is not set")
	}

	newCipher := pbes2Cipher
	if encrypted.Algorithm.Algorithm.String() == pbeSHA1TripleDES {
		newCipher = tripleDESCipher
	}
	block, iv, err := newCipher(encrypted.Algorithm.Parameters.FullBytes, password)
	if err != nil {
		return nil, err
	}
	if len(iv) != block.BlockSize() || len(encrypted.Data) == 0 || len(encrypted.Data)%block.BlockSize() != 0 {
		return nil, errKeyScheme
	}

	plaintext := make([]byte, len(encrypted.Data))
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(plaintext, encrypted.Data)

	// The last byte is the length of the padding. A wrong password yields random bytes, which mostly fail this check.
	padding := int(plaintext[len(plaintext)-1])
	if padding < 1 || padding > block.BlockSize() {
		return nil, errors.New("incorrect password for the private key")
	}
	return plaintext[:len(plaintext)-padding], nil
}

// pbes2Cipher derives the cipher and the initialization vector of PBES2 from its DER-encoded parameters.
func pbes2Cipher(parameters []byte, password string) (block cipher.Block, iv []byte, err error) {
	var scheme pbes2Parameters
	if _, err := asn1.Unmarshal(parameters, &scheme); err != nil {
		return nil, nil, errKeyScheme
	}
	var derivation pbkdf2Parameters
	if _, err := asn1.Unmarshal(scheme.KeyDerivation.Parameters.FullBytes, &derivation); err != nil {
		return nil, nil, errKeyScheme
	}
	if _, err := asn1.Unmarshal(scheme.Cipher.Parameters.FullBytes, &iv); err != nil {
		return nil, nil, errKeyScheme
	}

	newHash, knownHash := keyHashes[derivation.Hash.Algorithm.String()]
	suite, knownCipher := keyCiphers[scheme.Cipher.Algorithm.String()]
	if !knownHash || !knownCipher || derivation.Iterations < 1 || derivation.Iterations > maxKeyIterations {
		return nil, nil, errKeyScheme
	}

	key, err := pbkdf2.Key(newHash, password, derivation.Salt, derivation.Iterations, suite.keyBytes)
	if err != nil {
		return nil, nil, err
	}
	block, err = suite.open(key)
	return block, iv, err
}

const pbeSHA1TripleDES = "1.2.840.113549.1.12.1.3"

// tripleDESCipher is like pbes2Cipher for PBE-SHA1-3DES.
func tripleDESCipher(parameters []byte, password string) (block cipher.Block, iv []byte, err error) {
	var params struct {
		Salt       []byte
		Iterations int
	}
	if _, err := asn1.Unmarshal(parameters, &params); err != nil {
		return nil, nil, errKeyScheme
	}
	if len(params.Salt) == 0 || params.Iterations < 1 || params.Iterations > maxKeyIterations {
		return nil, nil, errKeyScheme
	}

	// RFC 7292 encodes the password as big-endian UTF-16 with a terminating zero.
	var secret []byte
	for _, unit := range utf16.Encode([]rune(password + "\x00")) {
		secret = binary.BigEndian.AppendUint16(secret, unit)
	}

	const forKey, forIV = 1, 2
	block, err = des.NewTripleDESCipher(derivePKCS12(forKey, params.Salt, secret, params.Iterations, 3*des.BlockSize))
	return block, derivePKCS12(forIV, params.Salt, secret, params.Iterations, des.BlockSize), err
}

// derivePKCS12 is the key derivation of RFC 7292, appendix B.2, with SHA-1. salt and secret must not be empty.
func derivePKCS12(purpose byte, salt, secret []byte, iterations, size int) (derived []byte) {
	const blockSize = sha1.BlockSize
	// fill repeats its argument up to the next multiple of the block size.
	fill := func(b []byte) []byte {
		length := (len(b) + blockSize - 1) / blockSize * blockSize
		return bytes.Repeat(b, blockSize/len(b)+2)[:length]
	}
	input := slices.Concat(fill([]byte{purpose}), fill(salt), fill(secret))

	for len(derived) < size {
		sum := sha1.Sum(input)
		for range iterations - 1 {
			sum = sha1.Sum(sum[:])
		}
		derived = append(derived, sum[:]...)

		// For the next round, each block of the salt and the secret is a big-endian number to which the repeated hash, plus 1, is added.
		for block := range slices.Chunk(input[blockSize:], blockSize) {
			for i, carry := blockSize-1, 1; i >= 0; i-- {
				carry += int(block[i]) + int(sum[i%sha1.Size])
				block[i], carry = byte(carry), carry>>8
			}
		}
	}
	return derived[:size]
}
