import java.time.Duration;
import javax.sql.DataSource;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.jdbc.lock.*;

/** The beans since version 7, in which the registry has the lease. */
class JdbcBeans {
    @Bean
    DefaultLockRepository repository(DataSource pool) { return new DefaultLockRepository(pool); }

    @Bean
    JdbcLockRegistry registry(LockRepository repository) { return new JdbcLockRegistry(repository, Duration.ofMillis(Adapter.ttlMillis())); }
}
