#!/usr/bin/env bash
# Runs ShellCheck and Ruff on the shell and Python files that tools/lint/exempt.txt does not list, and mypy on the Python files that
# are not tests. make deps DEPS=lint installs the linters.
set -euo pipefail
cd "$(dirname "$0")/.."

# language FILE prints shell or python, by the file's extension or else by its interpreter.
language() {
  local first=
  case ${1##*/} in
    *.sh | *.bash) echo shell ;;
    *.py | *.pyi) echo python ;;
    *)
      read -r -n 100 first <"$1" || true # the file may lack a final newline
      case $first in
        '#!'*python*) echo python ;;
        '#!'*[/\ ]sh* | '#!'*[bd]ash*) echo shell ;;
      esac
      ;;
  esac
}

is_test() { [[ /$1 =~ ^/test/|/testdata/|/(test_[^/]*|[^/]*_test|conftest)\.py$ ]]; }

# check COMMAND… runs a linter. A failure does not keep the others from running.
failed=0
check() { "$@" || failed=1; }

files=$(git -c core.quotePath=false ls-files --cached --others --exclude-standard | grep -vxFf tools/lint/exempt.txt)
while IFS= read -r file; do
  [ -f "$file" ] || continue
  case $(language "$file") in
    shell) check bin/tools/shellcheck/bin/shellcheck --external-sources -- "$file" ;;
    python)
      check tools/lint/venv/bin/ruff check --quiet --no-cache --config tools/lint/ruff.toml -- "$file"
      # One run for each file, because scripts in different directories may have the same module name.
      is_test "$file" || check tools/lint/venv/bin/mypy --config-file tools/lint/mypy.ini --cache-dir bin/mypy -- "$file"
      ;;
  esac
done <<<"$files"
exit "$failed"
