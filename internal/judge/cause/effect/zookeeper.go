package effect

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Place is the place of a sequential node of ZooKeeper among its siblings. The zero value stands for none.
type Place struct {
	Parent string // path
	Number int
}

var zooKeeperVerbs = words(map[string]Does{
	"exists getData getChildren getEphemerals getAllChildrenNumber": Reads,
	"delete":       Deletes,
	"closeSession": Ends,
	"ping sync getACL whoAmI addWatch checkWatches removeWatches": 0,
})

// createModes lets only a plain ephemeral node take a lock. A sequential node joins a queue, and any other node may be
// just a parent.
var createModes = map[string]Does{
	"ephemeral":             Creates | Ephemeral | Takes | Guarded,
	"ephemeral sequential":  Creates | Ephemeral | Sequential,
	"persistent":            Creates,
	"persistent sequential": Creates | Sequential,
	"container":             0,
}

// The group of each pattern is a sequence number.
var (
	numberInPath  = regexp.MustCompile(`(\d{10})$`)
	numberCreated = regexp.MustCompile(`^node (\d+)$`)
	lowestListed  = regexp.MustCompile(`^\d+ child(?:ren)?: (\d+)`)
)

var (
	zooKeeperSuccess  = regexp.MustCompile(`^(OK$|value$|node \d|\d+ child)`)
	zooKeeperRefusals = []string{"NoNode", "NodeExists", "BadVersion", "NotEmpty"}
)

func zooKeeper(request, answer string) Effect {
	verb, rest, _ := strings.Cut(request, " ")
	node, options, _ := strings.Cut(rest, " ")
	e := Effect{Does: lookUp(zooKeeperVerbs, verb), Outcome: zooKeeperOutcome(answer), AnyServer: true}
	served := e.Outcome == Yes || e.Outcome == No
	e.KeptSession = served && !e.Any(Ends)
	if strings.HasPrefix(node, "/") {
		e.Keys = []string{node}
	}
	switch verb {
	case "create":
		e.Does = lookUp(createModes, options)
		e.Place = placeIn(path.Dir(node), numberCreated, answer)
	case "getChildren":
		e.Place = placeIn(node, lowestListed, answer)
	case "delete":
		// A version is no guard, because the node of each new holder begins with the same version.
		e.Place = placeIn(path.Dir(node), numberInPath, node)
		if e.Place != (Place{}) {
			e.Does |= Sequential | Guarded
		}
	}
	return e
}

func zooKeeperOutcome(answer string) Outcome {
	switch {
	case answer == "":
		return Unknown
	case zooKeeperSuccess.MatchString(answer):
		return Yes
	case slices.Contains(zooKeeperRefusals, answer):
		return No
	}
	return Error
}

func placeIn(parent string, number *regexp.Regexp, text string) Place {
	match := number.FindStringSubmatch(text)
	if match == nil {
		return Place{}
	}
	n, _ := strconv.Atoi(match[1]) // the group has only digits
	return Place{parent, n}
}
