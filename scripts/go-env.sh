# The settings with which make, the scripts and the Dockerfile compile Go code. Go reuses a compiled package only with the same
# settings, so source this file before you run the go command yourself or start an editor:
#
#   . scripts/go-env.sh

# The binary is static, and building needs no C compiler.
export CGO_ENABLED=0

# -trimpath keeps this machine's paths out of the binary, and lets all checkouts share their compiled packages.
# -dwarf=false saves the time for debugging information, which the linker would strip. Stack traces and profiles do not use it.
brolga_flags='-trimpath -gcflags=all=-dwarf=false'

# Your own flags come last, so that they take precedence.
GOFLAGS=$(go env GOFLAGS)
case $GOFLAGS in
  "$brolga_flags"*) ;; # this file has already been sourced
  *) GOFLAGS="$brolga_flags${GOFLAGS:+ $GOFLAGS}" ;;
esac
export GOFLAGS
unset brolga_flags
