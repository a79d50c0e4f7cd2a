#!/usr/bin/env bash
# Spin 6.5.2 (Debian 12; needs gcc). In Promela's printf, %e prints the name of an mtype. The generated verifier passes
# the format to C instead, so its replay of a counterexample prints an arbitrary floating-point number. printm is right
# in both replays:
#   spin -t: printf READY, printm READY
#   pan -S: printf FLOAT, printm READY
set -euo pipefail

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
script=$(realpath "$0")
cd "$folder"
apt-get download -qq spin=6.5.2+dfsg-1 2>/dev/null
dpkg -x spin_*.deb .

cat >model.pml <<'PROMELA'
mtype = { WAITING, READY };
mtype phase = READY;

init {
  printf("printf %e, printm ", phase);
  printm(phase);
  printf("\n");
  assert(phase == WAITING)
}
PROMELA
usr/bin/spin -a model.pml
gcc -w -o pan pan.c
./pan >/dev/null

{
  echo "spin -t: $(usr/bin/spin -T -t model.pml | grep '^printf')"
  echo "pan -S: $(./pan -S | grep '^printf' | sed -E 's/-?([0-9]\.[0-9]+e[-+][0-9]+|nan)/FLOAT/')"
} | tee seen
sed -n 's/^#   //p' "$script" | diff - seen
