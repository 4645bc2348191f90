# Builds the client with the class path that Maven resolves. lockcheck runs this before each test.
set -e
out={{.Out}}
rm -rf "$out"
mkdir -p "$out/classes"
{{if .Module}}
# Each module lists its dependencies in a file beside the folder of its classes.
module=$(cd {{.Module}} && pwd)
find "$module/" -name '*.lockcheck-classpath' -exec rm {} +
(cd {{.Root}} && {{.Maven}} -q -B compile {{.Plugin}}:build-classpath \
  -Dmdep.outputFile='${project.build.outputDirectory}.lockcheck-classpath')
find "$module/" -name '*.lockcheck-classpath' | sort | while read -r list; do
  printf '%s:%s:' "${list%.*}" "$(cat "$list")"
done >"$out/classpath"
{{else}}
mvn -q -B -f {{.Root}}/pom.xml {{.Plugin}}:build-classpath -Dmdep.outputFile="$PWD/$out/classpath"
{{end}}
# The jar only names the class path, as URLs, so that the client's command never changes.
{
  echo 'Class-Path: classes/'
  tr : '\n' <"$out/classpath" | awk 'NF && !seen[$0]++' |
    sed -e 's/%/%25/g; s/ /%20/g; s/#/%23/g; s/^/  /' -e '/\.jar$/!s|$|/|'
} >"$out/manifest"
jar --create --file "$out/client.jar" --manifest "$out/manifest" --main-class {{.Main}}
javac -proc:none -encoding UTF-8 -cp "$out/client.jar" -d "$out/classes" {{.Sources}}
