import java.util.List;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import org.springframework.jdbc.core.JdbcTemplate;

/** ShedLock on PostgreSQL, with the table and the settings of its manual. The argument client-clock leaves out usingDbTime. */
public class ShedLockJdbc extends ShedLocks {
    private static final String TABLE = "CREATE TABLE IF NOT EXISTS shedlock (name varchar(64) PRIMARY KEY,"
        + " lock_until timestamp NOT NULL, locked_at timestamp NOT NULL, locked_by varchar(255) NOT NULL)";

    private static boolean clientClock;

    public static void main(String[] args) throws Exception {
        clientClock = List.of(args).contains("client-clock");
        Adapter.serve(new ShedLockJdbc(), clientClock ? "shedlock-client-clock" : "shedlock", VERSION, "lease", "renew", "actors");
    }

    public void open(List<String> urls, long ttlMillis) throws Exception {
        var settings = JdbcTemplateLockProvider.Configuration.builder()
            .withJdbcTemplate(new JdbcTemplate(Postgres.connect(urls, TABLE)))
            .withLockedByValue("host-" + Adapter.process()); // by default the host's name, which all clients of a test share
        if (!clientClock) settings.usingDbTime();
        provider = new JdbcTemplateLockProvider(settings.build());
    }
}
