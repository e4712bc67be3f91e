#!/bin/bash
# Replaces the witness's pod, if its template has changed, once the data nodes are up again.
# The argument is a directory with the token and the authority of the Kubernetes API.
# DATA_NODES and WITNESS name the StatefulSets. IS_NEW is yes if this upgrade adds the witness.
account=$1

# Takes METHOD PATH [BODY], and sets `reply`. The image has no curl, but its
# ca-certificates need openssl.
request() {
  reply=$(
    printf '%s\r\n%s\r\n%s\r\n%s\r\n%s\r\n\r\n%s' "$1 $2 HTTP/1.0" "Host: kubernetes.default.svc" \
      "Authorization: Bearer $(<"$account/token")" "Content-Type: application/json" \
      "Content-Length: ${#3}" "$3" |
      timeout 15 openssl s_client -quiet -verify_quiet -verify_return_error \
        -CAfile "$account/ca.crt" -verify_hostname kubernetes.default.svc \
        -connect "[$KUBERNETES_SERVICE_HOST]:$KUBERNETES_SERVICE_PORT" 2>&1
  )
  [[ ! $reply =~ HTTP/1\.[01]\ 2[0-9][0-9] ]] || return 0
  [[ ! $reply =~ \"message\":\ *\"((\\.|[^\\\"])*) ]] || reply=${BASH_REMATCH[1]}
  reason="Kubernetes did not accept $1 $2: ${reply:-no answer}"
  return 1
}

# The first number of that name in `reply`. Kubernetes leaves out those that are 0.
number() {
  if [[ $reply =~ \"$1\":\ *([0-9]+) ]]; then echo "${BASH_REMATCH[1]}"; else echo 0; fi
}

# Sets the counts of a StatefulSet's pods.
read_pods() {
  request GET "/apis/apps/v1/namespaces/$NAMESPACE/statefulsets/$1" || return
  wanted=$(number replicas) updated=$(number updatedReplicas)
  available=$(number availableReplicas)
  reason="Kubernetes has not yet acted on the change of $1"
  (($(number observedGeneration) >= $(number generation)))
}

restart() {
  read_pods "$WITNESS" || return
  if ((updated > 0)) || [[ $evicted ]]; then
    reason="$WITNESS_POD is not ready; its log says why"
    # A witness that was down before does not fail an upgrade that leaves it alone.
    [[ $evicted || $IS_NEW = yes ]] || return 0
    ((updated > 0 && available > 0))
    return
  fi
  read_pods "$DATA_NODES" || return
  reason="$WITNESS_POD restarts when all data nodes are updated and ready"
  ((updated >= wanted && available >= wanted)) || return
  # Unlike a deletion, an eviction respects the disruption budget, as during a drain.
  request POST "/api/v1/namespaces/$NAMESPACE/pods/$WITNESS_POD/eviction" \
    '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "'"$WITNESS_POD"'"}}' ||
    return
  evicted=yes
  reason="$WITNESS_POD restarts"
  return 1
}

until restart; do
  [[ $reason = "$last_reason" ]] || echo "waiting: $reason"
  last_reason=$reason
  if ((SECONDS >= TIMEOUT)); then
    echo "failed: $reason. Repeat the upgrade when that has changed."
    exit 1
  fi
  sleep 1
done
echo "done"
