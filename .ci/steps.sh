# Sourced by `.ci/run` and `.ci/full`. `step` runs a command, and the times of all steps are printed at the end.

times=''
trap 'printf "\n%s%3d:%02d  in all\n" "$times" $((SECONDS / 60)) $((SECONDS % 60))' EXIT

step() {
  local start=$SECONDS code=0 line
  "$@" || code=$?
  printf -v line '%3d:%02d  %s' $(((SECONDS - start) / 60)) $(((SECONDS - start) % 60)) "$*"
  [ "$code" = 0 ] || line+='  (failed)'
  echo "$line"
  times+="$line"$'\n'
  return "$code"
}
