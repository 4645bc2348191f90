package framework

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// notes returns what the user should know before the first run.
func (a springApp) notes() []string {
	all := []string{
		a.addressNote(), a.moduleNote(), a.schemaNote(), a.databasesNote(), a.optionsNote(), a.profileNote(), a.switchesNote(),
		a.unsetNote(), a.otherServersNote(), a.testsNote(), a.mocksNote(),
	}
	return slices.DeleteFunc(all, func(note string) bool { return note == "" })
}

// listNote returns a text with a line for each item, or "" without items.
func listNote(before string, items []string, after string) string {
	if len(items) == 0 {
		return ""
	}
	return before + "\n  " + strings.Join(items, "\n  ") + "\n" + after
}

var (
	// fixedAddress matches code that chooses a server without a property.
	fixedAddress = regexp.MustCompile(`"(rediss?://[\w.@:-]+:\d+|jdbc:(postgresql|mysql|mariadb)://\w)|"(localhost|127\.0\.0\.1)", *6379` +
		`|Redisson\.create\(\)|Config\.from(YAML|JSON)\(|(Lettuce|Jedis)ConnectionFactory\(\);?$`)
	redisGroupKey = regexp.MustCompile(`redis.*\.(sentinel|cluster|masterreplica)\.nodes$`)
	serverURL     = regexp.MustCompile(`\b(rediss?|jdbc:(postgresql|mysql|mariadb))://`)
)

// fixedAddresses returns the places at which the application names a server that no variable replaces.
func (a springApp) fixedAddresses() (places []string) {
	for _, source := range a.main {
		for i, line := range strings.Split(source.text, "\n") {
			if fixedAddress.MatchString(line) && !getenv.MatchString(line) {
				places = append(places, fmt.Sprintf("%s:%d", source.file, i+1))
			}
		}
	}
	for _, s := range a.settings.inForce() {
		keepsURL := serverURL.MatchString(s.withDefaults()) && !a.overrides(s) // as an entry of a list does
		if keepsURL || redisGroupKey.MatchString(s.name()) || s.name() == "spring.datasource.jndiname" {
			places = append(places, s.file+": "+s.key)
		}
	}
	return places
}

func (a springApp) addressNote() string {
	return listNote("These places seem to name a server in a way that lockcheck.yaml cannot override:", a.fixedAddresses(),
		"The replicas would use your own server, so the field \"setup\" stops the test. Read one address from a\n"+
			"property in each place, set that property under \"env\", and then remove \"setup\".")
}

func (a springApp) moduleNote() string {
	return listNote("The file tests the application in "+a.module+", which has the most tests. The build also has:", a.otherModules,
		"To test one of those, replace the folder in lockcheck.yaml.")
}

func (a springApp) schemaNote() string {
	hasOwnSchema := a.migrationTool() != "" || a.hasScripts("schema")
	switch {
	case a.servers.SQL == "" || hasOwnSchema:
		return ""
	case a.usesJPA():
		return "Hibernate will create the tables from your entities. If your real schema has further constraints, add\n" +
			"them to the entities: without a unique index, lockcheck may report a duplicate that you cannot have."
	}
	return "Nothing seems to create your tables: there is no Flyway, Liquibase, schema.sql or JPA. Add your script to\n" +
		"the field \"program\", as --spring.sql.init.mode=always --spring.sql.init.schema-locations=file:FILE."
}

func (a springApp) databasesNote() string {
	var keys []string
	for _, s := range a.jdbcSettings() {
		if !slices.Contains([]string{"spring.datasource.url", "spring.flyway.url", "spring.liquibase.url"}, s.name()) {
			keys = append(keys, s.key)
		}
	}
	slices.Sort(keys)
	return listNote("These properties seem to hold the URL of a database too:", slices.Compact(keys), "All of them will lead to lockcheck's one database.")
}

func (a springApp) optionsNote() string {
	if a.servers.SQL == "" {
		return ""
	}
	_, dropped := a.urlOptions()
	return listNote("The replicas will not get these options of spring.datasource.url:", dropped,
		"If one of them changes what a statement does, add it to the URLs under \"env\".")
}

func (a springApp) profileNote() string {
	if a.profiles == nil {
		return ""
	}
	return "The replicas will run with SPRING_PROFILES_ACTIVE=" + strings.Join(a.profiles, ",") + ". Check that this leaves your locks turned on."
}

// switchesNote names what the tests' settings turn off, because the copies get these settings too.
func (a springApp) switchesNote() string {
	var keys []string
	for _, s := range a.settings.inForce() {
		isOfTests := s.ofTests || slices.Contains(a.testProfiles, s.profile)
		isOff := strings.HasSuffix(s.name(), "enabled") && s.value == "false"
		turnsOff := isOff || s.name() == "spring.autoconfigure.exclude"
		if isOfTests && turnsOff && !a.overrides(s) {
			keys = append(keys, s.key)
		}
	}
	return listNote("Your tests' settings turn something off, and will do so in the replicas too:", keys,
		"If the verdict depends on one of these, set it under \"env\" as it is in production.")
}

// overrides reports whether lockcheck.yaml replaces a setting.
func (a springApp) overrides(s springSetting) bool {
	return s.name() == "server.port" || slices.ContainsFunc(a.variables(), func(group springVariables) bool {
		_, isSet := group.Values[s.variable()]
		return isSet
	})
}

// unsetNote names the variables that the properties need, and for which they have no default.
func (a springApp) unsetNote() string {
	var names []string
	for _, s := range a.settings.inForce() {
		for _, m := range springPlaceholder.FindAllStringSubmatch(s.value, -1) {
			name := m[1]
			hasDefault := m[2] != ""
			if !hasDefault && variableName.MatchString(name) && !a.overrides(s) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return listNote("Your properties read these variables, and have no default for them:", slices.Compact(names),
		"Export them, or give them test values under \"env\".")
}

func (a springApp) otherServersNote() string {
	const others = `kafka|amqp|rabbit|rocketmq|activemq|artemis|pulsar|mongo|elasticsearch|cassandra|couchbase|neo4j|r2dbc|curator|zookeeper|hazelcast|nacos`
	return listNote("lockcheck.yaml starts no server for these libraries:", a.libraries(others),
		"lockcheck neither compares nor restores the data there, and refuses connections to your own servers. Point\n"+
			"the replicas at servers for tests under \"env\" and \"allow-host\", or test your compose file instead.")
}

// springStaysInProcess matches what keeps the requests of a test from reaching a copy.
var springStaysInProcess = regexp.MustCompile(`@Mock(ito)?Bean\b|@WebMvcTest|standaloneSetup`)

func (a springApp) testsNote() string {
	mayReachCopy := slices.DeleteFunc(slices.Clone(a.tests), func(s springSource) bool { return springStaysInProcess.MatchString(s.text) })
	switch {
	case !mentions(a.tests, `@SpringBootTest`) || !mentions(mayReachCopy, sendsRequests.String()):
		return "No @SpringBootTest seems to send a request without mock beans or standaloneSetup, so lockcheck would have\n" +
			"nothing to race. Write one with @AutoConfigureMockMvc, or replace the field \"tests\" by a request, such as:\n" +
			"request: 'POST /orders {\"item\": 7}'"
	case mentions(a.tests, `import org\.testcontainers\.`):
		return "Your tests start Testcontainers, so they need Docker as usual. They will use lockcheck's SQL server and\n" +
			"Redis in place of those containers."
	case a.uses(`^junit:junit$|junit-vintage`) && mentions(a.tests, `@RunWith`):
		return "Some tests use JUnit 4. The shim forwards their requests, but cannot skip them or commit their transactions."
	}
	return ""
}

func (a springApp) mocksNote() string {
	var bootTests []springSource
	for _, source := range a.tests {
		if !strings.Contains(source.text, "@WebMvcTest") {
			bootTests = append(bootTests, source)
		}
	}
	if !mentions(bootTests, `@(Mock(ito)?Bean|WithMockUser|WithUserDetails)\b`) {
		return ""
	}
	return "Some tests use mock beans or mock logins, which do not reach a replica. The shim skips such tests, and\n" +
		"lockcheck does not race their requests. tests.log in the output folder names each one."
}
