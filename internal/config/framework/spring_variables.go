package framework

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// springVariables are entries of env that have one reason.
type springVariables struct {
	Comment string
	Values  map[string]string
}

var (
	embeddedDatabase = regexp.MustCompile(`(?i)h2|hsql|derby|sqlite`)
	variableName     = regexp.MustCompile(`^[A-Z]\w*$`)
	// meaningfulOption matches the options of a JDBC URL that change what a statement does.
	meaningfulOption = regexp.MustCompile(`^(currentSchema|stringtype|allowMultiQueries|useAffectedRows|rewriteBatchedStatements|` +
		`serverTimezone|options|sessionVariables|transactionIsolation)=[^{}$]+$`)
)

// urlOptions returns the options of the application's JDBC URL that the copies get, and the names of the others.
func (a springApp) urlOptions() (kept, dropped []string) {
	_, query, _ := strings.Cut(a.settings.ofMain().value("spring.datasource.url"), "?")
	for option := range strings.SplitSeq(query, "&") {
		name, _, _ := strings.Cut(option, "=")
		if meaningfulOption.MatchString(option) {
			kept = append(kept, option)
		} else if name != "" {
			dropped = append(dropped, name)
		}
	}
	return kept, dropped
}

// variables returns the groups of env. Spring prefers a variable to all files of properties, whatever the profile.
func (a springApp) variables() (groups []springVariables) {
	for _, group := range []springVariables{
		{"The database: lockcheck's server replaces the one in your properties.", a.sqlVariables()},
		{"The tables are created once, before the second replica and the tests start.", a.schemaVariables()},
		{"Redis: lockcheck's server replaces the one in your properties.", a.redisVariables()},
		{"Mail goes to lockcheck's stub.", a.mailVariables()},
		{"The replicas get the settings that your tests expect, such as the key that signs tokens.", a.testVariables()},
		{"Each replica needs its own ports, plain HTTP, and no servers but lockcheck's.", a.serverVariables()},
		{"Stack traces in the log give a finding its source lines.", a.logVariables()},
	} {
		maps.DeleteFunc(group.Values, func(name, _ string) bool { return !variableName.MatchString(name) })
		for _, earlier := range groups {
			maps.DeleteFunc(group.Values, func(name, _ string) bool { _, isSet := earlier.Values[name]; return isSet })
		}
		if len(group.Values) > 0 {
			groups = append(groups, group)
		}
	}
	return groups
}

// override gives a value to each property of any profile whose name matches.
func (a springApp) override(values map[string]string, pattern, value string) {
	for _, s := range a.settings.matching(pattern) {
		values[s.variable()] = value
	}
}

var jdbcKey = regexp.MustCompile(`(datasource|flyway|liquibase|jdbc|\bdb\b|database).*\.(jdbc)?url$`)

// jdbcSettings returns the properties that hold the URL of an SQL database.
func (a springApp) jdbcSettings() []springSetting {
	return slices.DeleteFunc(slices.Clone(a.settings.all), func(s springSetting) bool {
		value := s.withDefaults()
		isUnknown := value == "" && jdbcKey.MatchString(s.name())
		return !isUnknown && !strings.HasPrefix(value, "jdbc:")
	})
}

func (a springApp) sqlVariables() map[string]string {
	if a.servers.SQL == "" {
		return nil
	}
	url := a.servers.OfSQL("jdbc-url")
	user := a.servers.OfSQL("user")
	password := a.servers.OfSQL("password")
	options, _ := a.urlOptions()
	for _, option := range options {
		url += "&" + option
	}
	values := map[string]string{
		"SPRING_DATASOURCE_URL": url, "SPRING_DATASOURCE_USERNAME": user, "SPRING_DATASOURCE_PASSWORD": password,
		"SPRING_DATASOURCE_DRIVER_CLASS_NAME": a.driver().class,
	}
	owners := []string{"spring.datasource", "spring.datasource.hikari"}
	if tool := a.migrationTool(); tool != "" {
		prefix := "SPRING_" + strings.ToUpper(tool)
		values[prefix+"_URL"] = url
		values[prefix+"_USER"] = user
		values[prefix+"_PASSWORD"] = password
	}
	for _, s := range a.jdbcSettings() {
		values[s.variable()] = url
		owners = append(owners, strings.TrimSuffix(s.name(), path.Ext(s.name())))
	}
	for _, owner := range owners {
		prefix := "^" + regexp.QuoteMeta(owner)
		a.override(values, prefix+`\.user(name)?$`, user)
		a.override(values, prefix+`\.password$`, password)
		a.override(values, prefix+`\.driver(classname)?$`, a.driver().class)
	}
	for _, s := range a.settings.matching(`^spring\.jpa\.(databaseplatform|database|properties\.hibernate\.dialect)$`) {
		if !a.isForServer(s.value) {
			values[s.variable()] = "" // Hibernate then asks the server
		}
	}
	return values
}

// isForServer reports whether the name of a dialect fits the SQL server.
func (a springApp) isForServer(dialect string) bool {
	return strings.Contains(strings.ToLower(dialect), a.servers.SQL)
}

// migrationTool returns "flyway" or "liquibase" if the application migrates its database with that tool, or "".
func (a springApp) migrationTool() string {
	for _, tool := range []string{"flyway", "liquibase"} {
		if a.uses(tool) && a.settings.ofMain().value("spring."+tool+".enabled") != "false" {
			return tool
		}
	}
	return ""
}

func (a springApp) usesJPA() bool { return a.uses(`data-jpa|hibernate-core`) }

const ddlAuto = "spring.jpa.hibernate.ddl-auto"

// hasScripts reports whether the application has scripts for spring.sql.init: schema.sql, or data.sql for "data".
func (a springApp) hasScripts(kind string) bool {
	isOnClassPath := func(file string) bool { return a.owns(file) && path.Base(path.Dir(file)) == "resources" }
	hasFile := slices.ContainsFunc(a.sources(kind+".sql", kind+"-*.sql"), isOnClassPath)
	isNamed := a.settings.value("spring.sql.init."+kind+"-locations") != ""
	return (hasFile || isNamed) && a.settings.value("spring.sql.init.mode") != "never"
}

// hibernateAction returns what Hibernate does to the schema in the first copy: create, update, or "" for nothing.
func (a springApp) hibernateAction() string {
	changes := func(s springSettings) bool {
		action := s.value(ddlAuto) + s.value("spring.jpa.properties.hibernate.hbm2ddl.auto")
		return strings.Contains(action, "create") || strings.Contains(action, "update")
	}
	hasOwnSchema := a.migrationTool() != "" || a.hasScripts("schema")
	ofMain := a.settings.ofMain()
	isOfTests := func(profile string) bool { return slices.Contains(a.testProfiles, profile) }
	ofMain.activate(slices.DeleteFunc(slices.Clone(a.profiles), isOfTests)) // the server's profile replaces one for H2
	switch {
	case !a.usesJPA():
		return ""
	case !hasOwnSchema:
		return "create" // unlike update, it also runs import.sql
	case changes(ofMain), a.migrationTool() == "" && changes(a.settings):
		return "update"
	}
	return ""
}

// firstCopyOptions returns the options that create the tables and the seed data. Migrations need none.
func (a springApp) firstCopyOptions() (options []string) {
	if a.servers.SQL == "" {
		return nil
	}
	if action := a.hibernateAction(); action != "" {
		options = append(options, "--"+ddlAuto+"="+action)
		if a.settings.has(`hbm2ddl\.auto$`) {
			options = append(options, "--spring.jpa.properties.hibernate.hbm2ddl.auto="+action)
		}
	}
	if a.hasScripts("schema") || a.hasScripts("data") {
		options = append(options, "--spring.sql.init.mode=always")
	}
	return options
}

// schemaVariables keep the second copy, a restarted copy and the tests from dropping or filling tables.
func (a springApp) schemaVariables() map[string]string {
	if a.servers.SQL == "" {
		return nil
	}
	values := map[string]string{"SPRING_SQL_INIT_MODE": "never"}
	if a.usesJPA() {
		values["SPRING_JPA_HIBERNATE_DDL_AUTO"] = "none"
	}
	a.override(values, `hbm2ddl\.auto$`, "none")
	a.override(values, `^spring\.jpa\.generateddl$|^spring\.liquibase\.dropfirst$`, "false")
	if tool := a.migrationTool(); tool != "" {
		a.override(values, `^spring\.`+tool+`\.enabled$`, "true") // tests on H2 often turn it off
	}
	return values
}

func (a springApp) redisVariables() map[string]string {
	if !a.servers.Redis {
		return nil
	}
	prefix := "SPRING_DATA_REDIS_"
	if a.isBoot2 {
		prefix = "SPRING_REDIS_"
	}
	// A URL beats the host and the port, and may be in a file that init does not read.
	values := map[string]string{prefix + "URL": "{url}", prefix + "HOST": "{host}", prefix + "PORT": "{port}"}
	a.override(values, `redis.*host(name)?$`, "{host}")
	a.override(values, `redis(.*\.)?port$`, "{port}")
	a.override(values, `redis.*(database|\.db)$`, "0")
	a.override(values, `redis.*\.(ssl|tls)(\.enabled)?$`, "false")
	a.override(values, `redis.*password$`, "")
	a.override(values, `redis.*username$`, "default")
	if _, hasPassword := values[prefix+"PASSWORD"]; hasPassword {
		values[prefix+"USERNAME"] = "default" // Redisson sends even an empty password, which Redis accepts only with a user
	}
	for _, s := range a.settings.all {
		value := s.withDefaults()
		isAddress := redisAddressKey.MatchString(s.name())
		switch {
		case redisURL.MatchString(value), isAddress && value == "":
			values[s.variable()] = "{url}"
		case isAddress && hostAndPort.MatchString(value):
			values[s.variable()] = "{address}"
		}
	}
	if a.settings.has(`^spring\.redis\.redisson\.(file|config)$`) {
		values["SPRING_REDIS_REDISSON_CONFIG"] = "singleServerConfig:\n  address: {url}" // the starter prefers this to a file
	}
	maps.DeleteFunc(values, func(name, _ string) bool { return strings.HasPrefix(name, "SINGLESERVERCONFIG_") }) // Redisson's own file
	return values
}

var (
	redisAddressKey = regexp.MustCompile(`redis.*(address|url|uri)$`)
	redisURL        = regexp.MustCompile(`^rediss?://[^,\s]*$`)
	hostAndPort     = regexp.MustCompile(`^[\w.-]*:\d*$`)
)

func (a springApp) mailVariables() map[string]string {
	if !a.uses(`:spring-boot-starter-mail$`) {
		return nil
	}
	values := map[string]string{"SPRING_MAIL_HOST": "{smtp.host}", "SPRING_MAIL_PORT": "{smtp.port}"}
	a.override(values, `^spring\.mail\..*(starttls\.(enable|required)|ssl\.enabled?)$`, "false")
	a.override(values, `^spring\.mail\.protocol$`, "smtp")
	return values
}

func (a springApp) testVariables() map[string]string {
	values := map[string]string{}
	if a.profiles != nil {
		values["SPRING_PROFILES_ACTIVE"] = strings.Join(a.profiles, ",")
	}
	var folders, files []string
	for _, s := range a.settings.all {
		name := strings.TrimSuffix(path.Base(s.file), path.Ext(s.file))
		isOfDroppedProfile := slices.Contains(a.testProfiles, s.profile) && !slices.Contains(a.profiles, s.profile)
		isForOtherDatabase := embeddedDatabase.MatchString(s.profile)
		if isOfDroppedProfile && !isForOtherDatabase && name == "application-"+s.profile {
			files = append(files, "optional:file:"+s.file)
		} else if s.ofTests && strings.HasPrefix(name, "application") {
			folders = append(folders, "optional:file:"+path.Dir(s.file)+"/")
		}
	}
	slices.Sort(folders)
	if locations := slices.Compact(slices.Concat(folders, files)); len(locations) > 0 {
		values["SPRING_CONFIG_ADDITIONAL_LOCATION"] = strings.Join(locations, ",")
	}
	return values
}

func (a springApp) serverVariables() map[string]string {
	values := map[string]string{}
	a.override(values, `^management\.server\.port$`, "{port2}")
	if a.settings.has(`^server\.ssl\.`) {
		values["SERVER_SSL_ENABLED"] = "false"
	}
	if a.uses(`:spring-boot-docker-compose$`) {
		values["SPRING_DOCKER_COMPOSE_ENABLED"] = "false"
	}
	if a.uses(`:spring-cloud-(starter-config|config-client)$`) {
		values["SPRING_CLOUD_CONFIG_ENABLED"] = "false" // its properties may take precedence over variables
	}
	if a.uses(`eureka-client`) {
		values["EUREKA_CLIENT_ENABLED"] = "false"
	}
	if a.uses(`thymeleaf|freemarker|mustache|jasper`) {
		values["SERVER_TOMCAT_USE_RELATIVE_REDIRECTS"] = "true" // as in MockMvc
	}
	return values
}

// logVariables let Hibernate log the stack trace of a failed statement, which an @ExceptionHandler would swallow.
func (a springApp) logVariables() map[string]string {
	if !a.usesJPA() || !mentions(a.main, `@ExceptionHandler`) {
		return nil
	}
	return map[string]string{"LOGGING_LEVEL_ORG_HIBERNATE_ENGINE_JDBC_SPI": "debug"}
}
