#!/bin/bash
# Refuses a rollback that would bring back an old login. _login.tpl explains the variables.
# The arguments are the namespace and the name of the ConfigMap that allows it.
if [[ $ALLOW = yes || $WANTED_LOGIN = "$LOGIN_BEFORE_FAILURE" ]]; then
  echo "the login of this revision may come back: that was allowed, or a failed upgrade changed it"
  exit 0
fi
read -r secrets users access <<<"$WANTED_LOGIN"
read -r installed_secrets installed_users installed_access <<<"$INSTALLED_LOGIN"
old=
[[ $secrets = "$installed_secrets" ]] || old+=", its password and cluster secret"
[[ $users = "$installed_users" || $users = none ]] || old+=", its users"
[[ $access = "$installed_access" || $access = closed ]] || old+=", auth.enabled=false"
if [[ -z $old ]]; then
  echo "no old login comes back"
  exit 0
fi
[[ $INSTALLED_LOGIN ]] || echo "the installed login is unknown, so it counts as different"
echo "refused: that revision would bring back${old#,}."
echo "To keep the present login, roll back to the deployed revision, which ends helm's state" \
  "pending-rollback. Then use helm upgrade with the other values that you want back."
echo "To bring the old login back, run these commands and repeat the rollback:"
echo "  kubectl -n $1 delete configmap $2 --ignore-not-found"
echo "  kubectl -n $1 create configmap $2 --from-literal=allow=yes"
exit 1
