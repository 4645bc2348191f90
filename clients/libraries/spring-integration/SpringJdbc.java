import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.integration.jdbc.lock.*;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;

/** Spring Integration's locks on PostgreSQL, as beans of an application. */
public class SpringJdbc extends SpringLocks {
    public static void main(String[] args) throws Exception {
        var locks = new SpringJdbc();
        boolean seesMissingRow = LockRepository.class.getMethod("delete", String.class).getReturnType() == boolean.class; // since 6.4
        if (seesMissingRow) locks.can.add("confirms");
        locks.serve("spring-integration-jdbc", JdbcLockRegistry.class);
    }

    public void open(List<String> urls, long ttlMillis) throws Exception {
        DataSource pool = Postgres.connect(urls, lockTable());
        var context = new AnnotationConfigApplicationContext();
        context.registerBean(DataSource.class, () -> pool);
        context.registerBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(pool));
        context.register(JdbcBeans.class);
        context.refresh();
        registry = context.getBean(JdbcLockRegistry.class);
    }

    // The table differs between versions, so its statement comes from the library's own schema.
    private static String lockTable() throws Exception {
        try (var file = JdbcLockRegistry.class.getResourceAsStream("/org/springframework/integration/jdbc/schema-postgresql.sql")) {
            var schema = new String(file.readAllBytes(), StandardCharsets.UTF_8);
            int start = schema.indexOf("INT_LOCK");
            return "CREATE TABLE IF NOT EXISTS " + schema.substring(start, schema.indexOf(';', start));
        }
    }
}
