# Replaces the commands that need real servers. Each server is a directory next to the working directory.
set -eo pipefail

ssh() { (SERVER=$1 && shift && cd "../$SERVER" && eval "$*"); }
scp() { cp "$1" "../${2/://}"; }
apt() { test -f "${@: -1}"; }
journalctl() { :; }
sleep() { command sleep 0.1; }

sudo() {
  if [ "$1" = -u ]; then shift 2; fi
  "$@"
}

# install ignores the owner and the group.
install() {
  local args=()
  while [ $# -gt 0 ]; do
    case $1 in
      -o | -g) shift ;;
      *) args+=("$1") ;;
    esac
    shift
  done
  command install "${args[@]}"
}

# systemctl sends its arguments to the test.
systemctl() {
  local result
  exec 3<>"/dev/tcp/127.0.0.1/$SYSTEMD_PORT"
  echo "$SERVER $*" >&3
  read -r result <&3
  [ "$result" = ok ]
}

# brolga confirms plans, as the operator would on a terminal.
brolga() {
  case "$*" in
    *--dry-run*) ;;
    "cluster rebalance "* | "cluster decommission "* | "cluster maintenance "* | "restore finish "*) set -- "$@" --yes ;;
  esac
  command brolga "$@"
}
