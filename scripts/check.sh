#!/usr/bin/env bash
# What must hold before a commit: format, vet, staticcheck, no known hole in what we depend
# on (where the list of them can be reached), the console's pages as their sources
# make them, the rules of the house (test/tidy), and the tests of the rooms under the race
# detector, fuzz seeds included. A few minutes: what takes longest there is left to make race.
set -euo pipefail
cd "$(dirname "$0")/.."

unformatted=$(gofmt -l bench cmd internal test)
if [ -n "$unformatted" ]; then
  printf 'not formatted by gofmt:\n%s\n' "$unformatted"
  exit 1
fi
go mod tidy -diff
go vet ./...
# Without ST1005, capitals and full stops in errors: ours are sentences that people read, and
# many are Kafka's to the letter.
go run honnef.co/go/tools/cmd/staticcheck@v0.8.2 -checks inherit,-ST1005 ./...
if curl -sfo /dev/null --max-time 10 https://vuln.go.dev/index/db.json; then
  go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/...
else
  echo "govulncheck: left out, its database cannot be reached"
fi
GOOS=darwin GOARCH=arm64 CGO_ENABLED=0 go vet ./cmd/... # what make dist also builds for
scripts/console.sh check
go test ./test/tidy/...
rooms=$(go list ./cmd/... ./internal/... ./test/{simulator,testcluster}/...)
go test -json -race -short -timeout 10m $rooms | go run ./test/tidy/summary -again "-race -short -timeout 5m"
