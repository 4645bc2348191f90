package library

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/runtimeenv"
)

// DependencyPlugin is Maven's plugin that resolves a project's libraries.
const DependencyPlugin = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1"

// JVMFlags suit a client, which must start quickly and then computes little.
var JVMFlags = []string{
	"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xms8m", "-Xmx128m",
	"-XX:-UseG1GC", "-XX:-UseParallelGC", "-XX:-UseZGC", // JAVA_TOOL_OPTIONS may choose one, and the JVM refuses two
	"-Xlog:disable", "-Xlog:all=warning:stderr", // on standard output, a warning would pass for an answer
}

// tuning saves what profiles of searches show: compilation, Netty's diagnostics, and the wake-ups of idle JVMs.
var tuning = []string{
	"-XX:+IgnoreUnrecognizedVMOptions", "-XX:+UnlockDiagnosticVMOptions",
	"-XX:-Inline", "-XX:CompileThresholdScaling=3", "-XX:-UsePerfData", "-XX:GuaranteedSafepointInterval=0",
	"-XX:-UseDynamicNumberOfCompilerThreads", // otherwise compilations read the memory limits of the container
	"-Dio.netty.jfr.enabled=false", "-Dio.netty.leakDetection.level=disabled",
	"-XX:ArchiveRelocationMode=0", // at a random address, each client would get its own copy of the archive
}

// POM returns a Maven project that depends on the packages of a lock.
func (l Lock) POM() []byte {
	var pom bytes.Buffer
	pom.WriteString("<project>\n  <modelVersion>4.0.0</modelVersion>\n")
	pom.WriteString("  <groupId>lockcheck</groupId><artifactId>adapter</artifactId><version>1</version>\n  <dependencies>\n")
	for _, p := range l.Packages() {
		group, artifact, _ := strings.Cut(p.Name, ":")
		fmt.Fprintf(&pom, "    <dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>\n", group, artifact, p.Version)
	}
	pom.WriteString("  </dependencies>\n</project>\n")
	return pom.Bytes()
}

func installWithMaven(ctx context.Context, s *site) ([]string, error) {
	if err := s.write(File{"pom.xml", s.POM()}); err != nil {
		return nil, err
	}
	quick := []string{"MAVEN_OPTS=-XX:TieredStopAtLevel=1 " + os.Getenv("MAVEN_OPTS")}
	// Without -U, Maven would remember a failed download for a day.
	if err := s.run(ctx, quick, "mvn", "-q", "-B", "-U", DependencyPlugin+":copy-dependencies", "-DoutputDirectory=lib"); err != nil {
		return nil, s.unavailable(withoutMavenHints(err))
	}
	if err := compileJava(ctx, s); err != nil {
		return nil, err
	}
	java := slices.Concat([]string{s.runtime}, JVMFlags, tuning, []string{"-cp", s.path("lib/*")})
	with := func(args ...string) []string { return slices.Concat(java, args) }
	main := strings.TrimSuffix(s.files[0].Path, ".java")

	// An archive of the classes that the rehearsal loads saves most of each start, and clients share its memory.
	loaded := s.path("classes.list")
	archive := "-XX:SharedArchiveFile=" + s.path("classes.jsa")
	rehearse := func() error { return s.rehearse(ctx, with("-XX:DumpLoadedClassList="+loaded, main)) }
	if err := rehearse(); err != nil {
		java = append(java, openPackages()...) // only now, because these flags slow down each start
		if rehearse() != nil {
			return nil, err
		}
	}
	if s.run(ctx, runtimeenv.Overrides(), with("-Xshare:dump", "-XX:SharedClassListFile="+loaded, archive)...) != nil {
		return with(main), ctx.Err() // not every JVM has archives
	}
	return with(archive, main), nil
}

// openPackages returns the flags that allow the reflection that JDK 8 allowed, and on which older serializers rely.
func openPackages() []string {
	flags := []string{"--add-opens=java.sql/java.sql=ALL-UNNAMED"}
	for name := range strings.FieldsSeq("io lang lang.reflect math net nio text time util util.concurrent util.concurrent.atomic") {
		flags = append(flags, "--add-opens=java.base/java."+name+"=ALL-UNNAMED")
	}
	return flags
}

// withoutMavenHints removes the colour codes, and the advice on flags that the user cannot pass.
func withoutMavenHints(err error) error {
	text, _, _ := strings.Cut(err.Error(), " -> [Help 1]")
	return errors.New(strings.ReplaceAll(text, "\x1b[0m", ""))
}

// compileJava adds the adapter to the folder lib as a jar, because a class archive takes classes only from jars.
func compileJava(ctx context.Context, s *site) error {
	// Inline concatenation spares each client the classes that the JVM would generate for it.
	javac := []string{"javac", "-J-XX:TieredStopAtLevel=1", "--release", "17", "-proc:none", "-XDstringConcat=inline", "-nowarn", "-cp", "lib/*", "-d", "classes"}
	for _, f := range s.files {
		javac = append(javac, f.Path)
	}
	if err := s.run(ctx, nil, javac...); err != nil {
		if s.run(ctx, nil, "javac", "--release", "17", "-version") != nil {
			return errors.New("javac is too old: install a JDK, version 17 or later")
		}
		return s.misfit(err)
	}
	var jar bytes.Buffer
	w := zip.NewWriter(&jar)
	if err := errors.Join(w.AddFS(os.DirFS(s.path("classes"))), w.Close()); err != nil {
		return err
	}
	return s.write(File{"lib/adapter.jar", jar.Bytes()})
}
