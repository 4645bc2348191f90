# Puts the adapter beside its packages, apart from those of your project. lockcheck runs this before each test.
set -e
out={{.Out}}
if ! cmp -s {{.Folder}}/{{.List}} "$out/installed"; then
  rm -rf "$out"
  mkdir -p "$out"
  cp {{.Folder}}/{{.List}} "$out"
  {{.Install}}
  cp {{.Folder}}/{{.List}} "$out/installed"
fi
cp -R {{.Folder}}/. "$out"
