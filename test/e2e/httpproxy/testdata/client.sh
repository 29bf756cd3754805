#!/bin/sh
# Produces or consumes with curl until it is killed, and prints each value that was written, or the data of each event.
records=$2/topics/orders-response/records
i=0
id=$(mktemp -p "$3")
while sleep 0.05; do
  i=$((i + 1))
  if [ "$1" = produce ]; then
    curl -fs -o /dev/null "$records?key=$i" -d "{\"payload\":\"curl-$i\"}" && echo "curl-$i"
    continue
  fi
  curl -fsN "$records" -H "Last-Event-ID: $(cat "$id")" | while read -r field text; do
    case $field in
    event:) name=$text ;;
    id:) next=$text ;;
    data:) data=$text ;;
    '') # only now is the event complete
      [ -n "$data" ] && [ -z "$name" ] && echo "$data"
      [ -n "$next" ] && echo "$next" >"$id"
      name='' next='' data=''
      ;;
    esac
  done
done
