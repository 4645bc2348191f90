package runtimeenv

import (
	"os"
	"testing"
)

func TestOnlyTheOptionsForServersStay(t *testing.T) {
	variables := []struct{ name, given, want string }{
		{"JAVA_TOOL_OPTIONS", `-XX:+UseG1GC -Djavax.net.ssl.trustStore="/my certs/a.jks" -javaagent:'a -Db.jar'`, `-Djavax.net.ssl.trustStore="/my certs/a.jks"`},
		{"JDK_JAVA_OPTIONS", "-Da=1\n'-Db=2 3'", "-Da=1\n'-Db=2 3'"},
		{"_JAVA_OPTIONS", "-Xms2g", ""},
		{"NODE_OPTIONS", "--require ./tracing.js --use-openssl-ca", "--use-openssl-ca"},
	}
	for _, v := range variables {
		t.Setenv(v.name, v.given)
	}
	if err := Apply(); err != nil {
		t.Fatal(err)
	}
	for _, v := range variables {
		if got := os.Getenv(v.name); got != v.want {
			t.Errorf("%s is %q, want %q", v.name, got, v.want)
		}
	}
}
