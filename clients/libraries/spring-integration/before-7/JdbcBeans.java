import javax.sql.DataSource;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.jdbc.lock.*;
import org.springframework.transaction.annotation.EnableTransactionManagement;

/** The beans before version 7, in which the repository has the lease. Version 5 gets its transactions from annotations. */
@EnableTransactionManagement
class JdbcBeans {
    @Bean
    LockRepository repository(DataSource pool) {
        var repository = new DefaultLockRepository(pool);
        repository.setTimeToLive((int) Adapter.ttlMillis());
        return repository;
    }

    @Bean
    JdbcLockRegistry registry(LockRepository repository) { return new JdbcLockRegistry(repository); }
}
