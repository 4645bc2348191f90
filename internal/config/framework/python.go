package framework

import (
	"embed"
	"errors"
	"fmt"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/starter"
)

//go:embed python
var pythonFiles embed.FS

// pythonGateway is WSGI or ASGI. Its shim fits any framework, so init reads nothing of the project.
type pythonGateway struct {
	shim           string // the name of the module
	Setup, Program string // the usual commands, which the user must check
}

var (
	wsgi = pythonGateway{"lockcheck_wsgi", "flask --app app db upgrade", `[flask, --app, app, run, --port, "{port1}"]`}
	asgi = pythonGateway{"lockcheck_asgi", "alembic upgrade head", `[uvicorn, "app.main:app", --port, "{port1}"]`}
)

// Tests returns the command that runs the tests with the shim.
func (g pythonGateway) Tests() string { return "python3 -m pytest -p " + g.shim }

// starter returns the files that init writes: the shim, and a lockcheck.yaml if the project has none yet.
func (g pythonGateway) starter(p Project) (starter.Starter, error) {
	shim, errShim := pythonFiles.ReadFile("python/" + g.shim + ".py")
	s := starter.Starter{Edit: settings.FileName, Needs: []string{"python3"}, Files: []starter.File{
		{Path: g.shim + ".py", Purpose: "sends the test client's requests to lockcheck; it needs no change", Text: shim},
	}}
	if p.has(settings.FileName) {
		s.Notes = []string{fmt.Sprintf("Let the field tests of your %s load the shim, as in: %s", settings.FileName, g.Tests())}
		return s, errShim
	}
	template, errTemplate := pythonFiles.ReadFile("python/lockcheck.yaml.tmpl")
	description, errDescription := render(string(template), g)
	s.Files = append(s.Files, starter.File{Path: settings.FileName, Purpose: "says how to start the application and its tests", Text: description})
	s.Notes = []string{
		fmt.Sprintf("The commands and the variables in %s are guesses. Check its fields setup, program and env.", settings.FileName),
		"The tests must use the database of the replicas, and commit what they write. A mock in their process does not reach a replica.",
	}
	return s, errors.Join(errShim, errTemplate, errDescription)
}
