package framework

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"go.yaml.in/yaml/v3"
)

func TestTheSpringExampleHasWhatInitWrites(t *testing.T) {
	const example = "../../../examples/spring"
	p, _ := Open(example)
	s, err := springStarter(p)
	if err != nil || len(s.Notes) > 0 {
		t.Fatal(err, s.Notes)
	}
	for _, f := range s.Files {
		if text, _ := os.ReadFile(filepath.Join(example, f.Path)); string(text) != string(f.Text) {
			t.Errorf("%s differs: remove it, and run lockcheck init spring in examples/spring", f.Path)
		}
	}
}

const (
	bootWeb      = "org.springframework.boot:spring-boot-starter-web "
	bootJPA      = bootWeb + "org.springframework.boot:spring-boot-starter-data-jpa "
	bootPostgres = bootJPA + "org.postgresql:postgresql "
	bootFlyway   = bootPostgres + "org.flywaydb:flyway-core "
	bootRedis    = bootWeb + "org.redisson:redisson-spring-boot-starter "

	bootProperties     = "src/main/resources/application.properties"
	bootYAML           = "src/main/resources/application.yml"
	bootTestProperties = "src/test/resources/application.properties"
	bootSource         = "src/main/java/shop/Config.java"
	bootTest           = "src/test/java/shop/ShopTest.java"
)

func bootPOM(version, artifacts string) string {
	text := "<project><parent><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId>\n" +
		"<version>" + version + "</version></parent><artifactId>shop</artifactId><dependencies>"
	for _, artifact := range strings.Fields(artifacts) {
		group, id, _ := strings.Cut(artifact, ":")
		text += "<dependency><groupId>" + group + "</groupId><artifactId>" + id + "</artifactId></dependency>"
	}
	return text + "</dependencies></project>"
}

type springFileSet = map[string]string

// springOutcome returns all that init writes and says about a project, or its error. The project has an application and
// a test unless files replaces them, and a POM with the artifacts if there are any.
func springOutcome(t *testing.T, artifacts string, files springFileSet) string {
	project := fstest.MapFS{
		"src/main/java/shop/Shop.java": {Data: []byte("@SpringBootApplication class Shop {}")},
		bootTest:                       {Data: []byte("@SpringBootTest class ShopTest { MockMvc mvc; }")},
	}
	if artifacts != "" {
		project["pom.xml"] = &fstest.MapFile{Data: []byte(bootPOM("3.5.0", artifacts))}
	}
	for name, text := range files {
		project[name] = &fstest.MapFile{Data: []byte(text)}
		if strings.HasPrefix(text, "#!") {
			project[name].Mode = fs.ModePerm
		}
	}
	dir := t.TempDir() // package dependencies reads only real folders
	if err := os.CopyFS(dir, project); err != nil {
		t.Fatal(err)
	}
	p, _ := Open(dir)
	if !usesSpring(p) {
		return "no Spring Boot"
	}
	s, err := springStarter(p)
	if err != nil {
		return err.Error()
	}
	if err := yaml.Unmarshal(s.Files[0].Text, new(map[string]any)); err != nil {
		t.Errorf("%v in:\n%s", err, s.Files[0].Text)
	}
	outcome := string(s.Files[0].Text) + strings.Join(s.Notes, "\n")
	for _, f := range s.Files[1:] {
		outcome += "\nwrote " + f.Path
		if strings.Contains(string(f.Text), "import javax.servlet") {
			outcome += " for javax"
		}
	}
	return outcome
}

func TestInitSpring(t *testing.T) {
	const gradle = `plugins { id("org.springframework.boot") version "3.5.0" }
		dependencies { implementation("org.springframework.boot:spring-boot-starter-web"); runtimeOnly("org.postgresql:postgresql") }`
	for name, tt := range map[string]struct {
		artifacts string
		files     springFileSet
		want      []string // parts of the outcome; one that begins with ! must be absent
	}{
		"another kind of project": {"", springFileSet{"pom.xml": "<project/>"}, []string{"no Spring Boot"}},
		"a library":               {bootPostgres, springFileSet{"src/main/java/shop/Shop.java": "// @SpringBootApplication"}, []string{"no class in src/main"}},
		"only H2":                 {bootJPA + "com.h2database:h2", nil, []string{"only an embedded database", "org.postgresql:postgresql"}},
		"Oracle with Redis":       {bootJPA + bootRedis + "com.oracle.database.jdbc:ojdbc11", nil, []string{"no database that lockcheck can start"}},
		"only WebFlux":            {"org.springframework.boot:spring-boot-starter-webflux org.postgresql:postgresql", nil, []string{"only WebFlux"}},
		"only Redis":              {bootRedis, nil, []string{"backend: redis\nbuild", `SPRING_DATA_REDIS_PORT: "{port}"`, "!DATASOURCE", "!REDISSON_CONFIG", "!javax"}},
		"MariaDB":                 {bootJPA + "org.mariadb.jdbc:mariadb-java-client", nil, []string{"backend: mariadb", `URL: "{jdbc-url}"`, "!REDIS", "!SSL"}},
		"Redis only in tests":     {bootPostgres + "com.redis:testcontainers-redis", nil, []string{"backend: postgres"}},
		"the URL chooses the driver": {
			bootPostgres + "com.mysql:mysql-connector-j",
			springFileSet{bootProperties: "spring.datasource.url=${URL:jdbc:mysql://db/shop?useSSL=true&allowMultiQueries=true&password=hunter2}"},
			[]string{"backend: mysql", `"{jdbc-url}&allowMultiQueries=true"`, "!hunter2"},
		},
		"the isolation level in the URL": {
			bootPostgres,
			springFileSet{bootProperties: "spring.datasource.url=jdbc:postgresql://db/shop?options=-c%20default_transaction_isolation=serializable&readOnly=true"},
			[]string{`"{jdbc-url}&options=-c%20default_transaction_isolation=serializable"`, "options of spring.datasource.url:\n  readOnly\n"},
		},
		"variables of a session": {
			bootJPA + "com.mysql:mysql-connector-j",
			springFileSet{bootProperties: "spring.datasource.url=jdbc:mysql://db/shop?sessionVariables=transaction_isolation='SERIALIZABLE'"},
			[]string{`&sessionVariables=transaction_isolation='SERIALIZABLE'"`, "!will not get"},
		},
		"a nested default": {
			bootRedis, springFileSet{bootYAML: "shop.lock: ${LOCK_URL:redis://${LOCK_HOST:localhost}:6379}"},
			[]string{`SHOP_LOCK: "{url}"`, `SPRING_DATA_REDIS_URL: "{url}"`, "confine: true", "!cannot override"},
		},
		"addresses in lists": {
			bootPostgres + bootRedis,
			springFileSet{bootYAML: "tenants: [{name: eu, url: 'jdbc:postgresql://localhost/eu'}]\nlocks: ['redis://localhost:6379', 'redis://localhost:6380']"},
			[]string{"application.yml: tenants", "application.yml: locks", "exit 1"},
		},
		"settings in the working folder": {
			bootPostgres, springFileSet{"config/application.yml": "spring.datasource.hikari.jdbc-url: jdbc:postgresql://localhost/shop"},
			[]string{`SPRING_DATASOURCE_HIKARI_JDBC_URL: "{jdbc-url}"`},
		},
		"a package with the name of an output folder": {
			bootPostgres,
			springFileSet{"src/main/java/shop/Shop.java": "", "src/main/java/coverage/App.java": "@SpringBootApplication", "target/src/main/java/Old.java": "@SpringBootApplication"},
			[]string{"backend: postgres", "!The build also has"},
		},
		"a plugin's own version": {
			"", springFileSet{"pom.xml": strings.Replace(bootPOM("3.5.0", bootRedis), "<dependencies>",
				"<properties><pagehelper-spring-boot.version>2.1.0</pagehelper-spring-boot.version></properties><dependencies>", 1)},
			[]string{"SPRING_DATA_REDIS_HOST", "!javax"},
		},
		"a driver that is only managed": {
			"", springFileSet{"pom.xml": strings.Replace(bootPOM("3.5.0", bootJPA+"com.mysql:mysql-connector-j"), "<dependencies>",
				"<dependencyManagement><dependencies><dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId>"+
					"</dependency></dependencies></dependencyManagement><dependencies>", 1)},
			[]string{"backend: mysql"},
		},
		"Spring Boot 2": {
			"", springFileSet{"pom.xml": bootPOM("2.7.18", bootRedis)},
			[]string{"SPRING_REDIS_HOST", "!SPRING_DATA_REDIS", "Forwarder.java for javax"},
		},
		"Spring Boot 2 in Gradle": {"", springFileSet{"build.gradle.kts": strings.Replace(gradle, "3.5.0", "2.7.18", 1)}, []string{"for javax"}},

		"Maven's wrapper":           {bootPostgres, springFileSet{"mvnw": "#!/bin/sh", ".mvn/wrapper/maven-wrapper.properties": ""}, []string{"./mvnw -B test"}},
		"a wrapper without its bit": {bootPostgres, springFileSet{"mvnw": "", ".mvn/wrapper/maven-wrapper.properties": ""}, []string{"bash mvnw -B test"}},
		"a wrapper without its jar": {"", springFileSet{"build.gradle.kts": gradle, "gradlew": "#!/bin/sh"}, []string{" gradle --no-daemon", "wrote lockcheck-shim/init.gradle", "!javax"}},
		"tests for Failsafe":        {bootPostgres, springFileSet{"src/test/java/ShopIT.java": ""}, []string{"*IT"}},
		"modules": {
			bootPostgres,
			springFileSet{
				"src/main/java/shop/Shop.java":                 "",
				"admin/src/main/java/Admin.java":               "@SpringBootApplication",
				"admin/src/main/resources/application.yml":     "management.server.port: 9",
				"the api/src/main/kotlin/Api.kt":               "@SpringBootApplication",
				"the api/src/test/kotlin/ApiTest.kt":           "",
				"core/src/main/resources/application-core.yml": "audit.url: jdbc:postgresql://db/audit",
			},
			[]string{"-pl 'the api' -am", "start.sh 'the api/target/lockcheck'", "also has:\n  admin", "AUDIT_URL", "!MANAGEMENT"},
		},

		"every URL of every profile is replaced": {
			bootFlyway,
			springFileSet{
				bootYAML:   "version: @project.version@\n---\nspring.config.activate.on-profile: prod\napp.replica: {jdbcUrl: 'jdbc:postgresql://db/x', username: a, password: b}",
				bootSource: `@Value("${reports.db.url}") String url; String other = System.getenv("JDBC_DATABASE_URL");`,
			},
			[]string{
				`SPRING_FLYWAY_URL: "{jdbc-url}"`, `APP_REPLICA_JDBCURL: "{jdbc-url}"`, `APP_REPLICA_USERNAME: "{user}"`, `APP_REPLICA_PASSWORD: "{password}"`,
				`REPORTS_DB_URL: "{jdbc-url}"`, `JDBC_DATABASE_URL: "{jdbc-url}"`, "!setup:",
			},
		},
		"Redis under the application's own names": {
			bootRedis,
			springFileSet{
				bootProperties: "locks.server=redis://cache:6379\nredisson.address=cache:6379\nspring.data.redis.password=x\nspring.redis.redisson.file=classpath:r.yml\nredis.transport=nio",
				bootSource:     `@Value("${redis.host}") String host;`,
			},
			[]string{`LOCKS_SERVER: "{url}"`, `REDISSON_ADDRESS: "{address}"`, ` REDIS_HOST: "{host}"`, `REDIS_PASSWORD: ""`, "REDISSON_CONFIG", "!TRANSPORT"},
		},
		"an address in the source":     {bootRedis, springFileSet{bootSource: "\n\nsetAddress(\"redis://127.0.0.1:6379\")"}, []string{"\nsetup: echo", bootSource + ":3"}},
		"an address in a comment":      {bootRedis, springFileSet{bootSource: `  // setAddress("redis://127.0.0.1:6379")`}, []string{"!setup:"}},
		"Sentinels":                    {bootRedis, springFileSet{bootYAML: "spring.data.redis.sentinel.nodes: [a, b]"}, []string{"\nsetup: echo"}},
		"Sentinels of another profile": {bootRedis, springFileSet{"src/main/resources/application-prod.yml": "spring.data.redis.sentinel.nodes: a"}, []string{"!setup:"}},

		"create-drop runs once": {
			bootPostgres, springFileSet{bootProperties: "spring.jpa.hibernate.ddl-auto=create-drop", "src/test/resources/data.sql": ""},
			[]string{"ddl-auto=create \\\n    --spring.sql.init.mode=always\n", `DDL_AUTO: "none"`, `INIT_MODE: "never"`, "Hibernate will create"},
		},
		"tests on H2 without migrations": {
			bootFlyway,
			springFileSet{bootTestProperties: "spring.flyway.enabled=false\nspring.jpa.hibernate.ddl-auto=create\nspring.jpa.database-platform=H2Dialect\nlocks.enabled=false"},
			[]string{`SPRING_FLYWAY_ENABLED: "true"`, `DATABASE_PLATFORM: ""`, "!ddl-auto=", "optional:file:src/test/resources/", "replicas too:\n  locks.enabled\nIf"},
		},
		"nothing creates the tables": {bootWeb + "org.postgresql:postgresql", nil, []string{"Nothing seems to create your tables"}},
		"the tests' profile":         {bootPostgres, springFileSet{bootTest: `@ActiveProfiles({"test", "fast"})`}, []string{`PROFILES_ACTIVE: "test,fast"`}},
		"a profile that removes beans": {
			bootPostgres,
			springFileSet{bootTest: `@ActiveProfiles("test")`, bootSource: `@Profile("!test")`, "src/test/resources/application-test.yml": "key: k"},
			[]string{"!PROFILES_ACTIVE", `"optional:file:src/test/resources/application-test.yml"`},
		},
		"a profile for the server": {
			bootPostgres, springFileSet{bootProperties: "spring.profiles.active=h2,jpa", "src/main/resources/application-postgres.properties": "a=b"},
			[]string{`PROFILES_ACTIVE: "jpa,postgres"`},
		},
		"tests of several data layers, and none that can send a request": {
			bootPostgres,
			springFileSet{
				bootProperties:                  "spring.profiles.active=h2,jpa",
				bootTest:                        "@SpringBootTest MockMvcBuilders.standaloneSetup(controller)",
				"src/main/resources/schema.sql": "",
				"src/main/resources/application-h2.properties":       "spring.jpa.hibernate.ddl-auto=update",
				"src/main/resources/application-postgres.properties": "a=b",
				"src/test/java/JdbcTest.java":                        `@ActiveProfiles({"h2", "jdbc"})`,
				"src/test/java/JpaTest.java":                         `@ActiveProfiles({"h2", "jpa"})`,
			},
			[]string{`PROFILES_ACTIVE: "jpa,postgres"`, "!application-h2", "!ddl-auto=", "nothing to race"},
		},
		"ports and other servers": {
			bootPostgres + "org.springframework.boot:spring-boot-docker-compose org.springframework.boot:spring-boot-starter-mail org.springframework.kafka:spring-kafka",
			springFileSet{bootProperties: "management.server.port=9\nserver.ssl.key-store=k\nkey=${JWT_KEY}\nspring.datasource.password=${DB_PASSWORD}"},
			[]string{`MANAGEMENT_SERVER_PORT: "{port2}"`, "SERVER_SSL_ENABLED", "COMPOSE_ENABLED", "{smtp.port}", "  org.springframework.kafka:spring-kafka", "  JWT_KEY", "!  DB_PASSWORD"},
		},
		"no test sends a request": {bootPostgres, springFileSet{bootTest: "@WebMvcTest MockMvc @MockBean"}, []string{"nothing to race", "!Some tests use mock beans"}},
		"mocks":                   {bootPostgres, springFileSet{bootTest: "@SpringBootTest MockMvc @MockitoBean"}, []string{"mock beans"}},
		"text stays text":         {bootPostgres, springFileSet{bootYAML: "spring.application.name: '$(id) {x}'\n'a: b': 'jdbc:h2:x'"}, []string{`name: "spring"`, "!$(id)"}},
	} {
		t.Run(name, func(t *testing.T) {
			outcome := springOutcome(t, tt.artifacts, tt.files)
			for _, want := range tt.want {
				if part, isAbsent := strings.CutPrefix(want, "!"); strings.Contains(outcome, part) == isAbsent {
					t.Errorf("want %q in:\n%s", want, outcome)
				}
			}
		})
	}
}
