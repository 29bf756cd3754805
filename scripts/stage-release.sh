#!/usr/bin/env bash
# Generates the platform-independent files of the archives and packages in bin/release: tool symlinks, shell completions and
# third-party licenses. GoReleaser runs this script first (.goreleaser.yaml).
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/go-env.sh

stage=bin/release
rm -rf $stage
mkdir -p $stage/bin $stage/completions/{bash,zsh,fish}
go build -buildvcs=false -ldflags '-s -w' -o $stage/bin/brolga ./cmd/brolga
go build -buildvcs=false -o $stage/testbroker ./deploy/testbroker # runs after each build
scripts/link-tools.sh $stage/bin
scripts/licenses.sh >$stage/THIRD_PARTY_LICENSES

cd $stage
tools=$(find bin -name 'kafka-*' ! -name '*.sh' | sed 's,bin/,,' | sort | xargs)
bin/brolga completion bash >completions/bash/brolga
bin/brolga completion fish >completions/fish/brolga.fish
# Shells load a completion on first use. bash and fish find it by the command's name, and zsh by its first line.
bin/brolga completion zsh | sed "1s/\$/ $tools/" >completions/zsh/_brolga
for tool in $tools; do
  ln -s brolga "completions/bash/$tool"
  ln -s brolga.fish "completions/fish/$tool.fish"
done
