# The settings with which make, the scripts and the Dockerfile compile Go code. Go reuses a compiled package only with the same
# settings, so source this file before you run the go command yourself or start an editor:
#
#   . scripts/go-env.sh

# The binary is static, and building needs no C compiler.
export CGO_ENABLED=0

# The binary has no paths of this machine, and all checkouts share their compiled packages.
GOFLAGS=$(go env GOFLAGS)
case " $GOFLAGS " in
  *" -trimpath "*) ;;
  *) GOFLAGS="${GOFLAGS:+$GOFLAGS }-trimpath" ;;
esac
export GOFLAGS
