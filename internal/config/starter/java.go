package starter

import (
	"os/exec"
	"path/filepath"

	"github.com/lockcheck/lockcheck/internal/config/dependencies"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

const (
	// quickJava has the options with which a JVM starts fastest, because a suite starts hundreds.
	// JAVA_TOOL_OPTIONS may choose another collector, and the JVM refuses two.
	quickJava = "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UseG1GC -XX:-UseParallelGC -XX:-UseZGC"
	javaOut   = buildDir + "/java"
	clientJar = javaOut + "/client.jar"
)

// mavenBuild has the values of builds/maven.sh.tmpl. Without Module, Maven only resolves the dependencies of Root.
type mavenBuild struct{ Root, Module, Maven, Main, Sources, Out, Plugin string }

func (b mavenBuild) script() []byte {
	b.Out = javaOut
	b.Plugin = library.DependencyPlugin
	return buildScript("maven.sh.tmpl", b)
}

// java joins the Maven project around dir, if there is one, so that the starter can import the user's lock.
func java(dir string) (Starter, error) {
	const sources, script = "Adapter.java MyLock.java", "lockcheck-build.sh"
	l := lock{
		source: "java/MyLock.java", adapterSource: "java/Adapter.java", hook: "MyLock", needs: []string{"javac"},
		build:  "javac -d " + buildDir + " " + sources,
		client: quickJava + " -cp " + buildDir + " MyLock",
	}
	project, joins := dependencies.MavenAround(dir)
	if !joins {
		return l.starter()
	}
	maven := []string{"./mvnw"}
	if _, err := exec.LookPath(filepath.Join(dir, project.Root) + "/mvnw"); err != nil {
		maven = []string{"mvn"}
		l.needs = append(l.needs, "mvn")
	}
	if project.Module != "." {
		maven = append(maven, "--projects", project.Module, "--also-make")
	}
	build := mavenBuild{
		Root: shell.Quote(project.Root), Module: shell.Quote(filepath.Join(project.Root, project.Module)),
		Maven: shell.Join(maven...), Main: "MyLock", Sources: sources,
	}
	l.build = "sh " + script
	l.client = quickJava + " -jar " + clientJar
	s, err := l.starter()
	s.Files = append(s.Files, File{script, "builds the lock with your Maven project's classes and dependencies", build.script()})
	return s, err
}
