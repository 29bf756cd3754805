#!/bin/sh
# Prints the identity of a build of this source tree.
#
#   scripts/version.sh version   the tag of the current commit without its v, or else version.Source
#   scripts/version.sh commit    the current commit, with -dirty after uncommitted changes; empty outside a checkout
#   scripts/version.sh ldflags   both, as flags for the Go linker
#
# BROLGA_VERSION and BROLGA_COMMIT override the values.
set -eu
cd "$(dirname "$0")/.."

# Naming the directory keeps Git from finding an unrelated repository above an unpacked source archive.
own_git() { git --git-dir=.git --work-tree=. "$@" 2>/dev/null; }

version() {
  tag=$(own_git describe --tags --exact-match --match 'v[0-9]*.[0-9]*.[0-9]*') || tag=
  [ -n "$tag" ] || tag=$(sed -n 's/^const Source = "\(.*\)"$/\1/p' internal/base/version/build.go)
  tag=${BROLGA_VERSION:-$tag}
  echo "${tag#v}"
}

commit() {
  if [ -n "${BROLGA_COMMIT:-}" ]; then
    echo "$BROLGA_COMMIT"
  elif hash=$(own_git rev-parse --verify HEAD); then
    [ -z "$(own_git --no-optional-locks status --porcelain --untracked-files=no)" ] || hash=$hash-dirty
    echo "$hash"
  elif [ -f .git/HEAD ]; then
    # The image build has no Git, and its context contains only the references.
    ref=$(sed -n 's/^ref: //p' .git/HEAD)
    cat ".git/${ref:-HEAD}" 2>/dev/null || sed -n "s| $ref\$||p" .git/packed-refs 2>/dev/null || true
  fi
}

package=github.com/brolga-io/brolga/internal/base/version
case ${1:-} in
  version) version ;;
  commit) commit ;;
  ldflags) echo "-X $package.linkedVersion=$(version) -X $package.linkedCommit=$(commit)" ;;
  *) sed -n '2,8s/^# \{0,1\}//p' scripts/version.sh >&2; exit 2 ;;
esac
