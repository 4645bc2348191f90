package custom

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/lockcheck/lockcheck/internal/config/settings"
)

// Placeholders in the description of a server.
const (
	hostName    = "host"
	portName    = "port"
	addressName = "address"
	dirName     = "dir"  // folder for the node's data
	nodeName    = "node" // number of the node, from 1
)

// portNames returns the placeholders of a node's ports: the main one, and nine more.
func portNames() []string {
	names := []string{portName}
	for n := 1; n <= 9; n++ {
		names = append(names, fmt.Sprint(portName, n))
	}
	return names
}

// announcedName matches a placeholder for the address at which others reach a node, such as
// {node2.port} or {self.port1}.
var announcedName = regexp.MustCompile(`^(?:self|node([1-9]\d?))\.(host|address|port[1-9]?)$`)

// parseAnnounced returns the parts of a placeholder that announcedName matches. node is 0 for self.
func parseAnnounced(name string) (node int, part string, ok bool) {
	m := announcedName.FindStringSubmatch(name)
	if m == nil {
		return 0, "", false
	}
	node, _ = strconv.Atoi(m[1]) // self has no number
	return node, m[2], true
}

func (c *Config) checkPlaceholders(texts ...string) error {
	own := append(portNames(), hostName, addressName, dirName, nodeName)
	for _, name := range settings.Placeholders(texts...) {
		switch node, _, announced := parseAnnounced(name); {
		case announced && node > max(c.Nodes, 1):
			return fmt.Errorf("{%s} needs at least %d nodes: set nodes", name, node)
		case !announced && !slices.Contains(own, name):
			return settings.UnknownPlaceholder(name, []string{portName, dirName, hostName, addressName, "port1", nodeName, "self.port", "node1.port"})
		}
	}
	return nil
}
