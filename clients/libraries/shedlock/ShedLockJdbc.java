import java.util.List;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.jdbc.core.JdbcTemplate;

/** ShedLock on PostgreSQL, with the table and the settings of its manual. */
public class ShedLockJdbc extends ShedLocks {
    private static final String TABLE = "CREATE TABLE IF NOT EXISTS shedlock (name varchar(64) PRIMARY KEY,"
        + " lock_until timestamp NOT NULL, locked_at timestamp NOT NULL, locked_by varchar(255) NOT NULL)";

    public static void main(String[] args) throws Exception {
        Adapter.serve(new ShedLockJdbc(), "shedlock", VERSION, "lease", "renew", "actors");
    }

    public void open(List<String> urls, long ttlMillis) throws Exception {
        provider = new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
            .withJdbcTemplate(new JdbcTemplate(Postgres.connect(urls, TABLE)))
            .usingDbTime()
            .withLockedByValue("host-" + Adapter.process()) // by default the host's name, which all clients of a test share
            .build());
    }
}
