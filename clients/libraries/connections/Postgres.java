import com.zaxxer.hikari.HikariDataSource;
import java.net.URI;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;

/** Spring Boot's usual pool, for PostgreSQL. */
final class Postgres {
    /** Connects to whichever server is the primary, and runs the statement that creates the lock's table. */
    static DataSource connect(List<String> urls, String createTable) throws SQLException {
        var first = URI.create(urls.get(0));
        List<String> hosts = urls.stream().map(url -> URI.create(url).getRawAuthority().replaceFirst(".*@", "")).toList();
        String options = first.getRawQuery() == null ? "" : first.getRawQuery();
        if (hosts.size() > 1) options += "&targetServerType=primary";
        var pool = new HikariDataSource();
        pool.setMinimumIdle(1); // the default of ten logins would be most of the cost of a start
        pool.setJdbcUrl("jdbc:postgresql://" + String.join(",", hosts) + first.getRawPath() + "?" + options);
        if (first.getUserInfo() != null) {
            String[] user = first.getUserInfo().split(":", 2);
            pool.setUsername(user[0]);
            pool.setPassword(user.length > 1 ? user[1] : "");
        }
        try (var connection = pool.getConnection(); var statement = connection.createStatement()) {
            statement.execute(createTable);
        } catch (SQLException e) {
            boolean createdByAnother = List.of("42P07", "42710", "23505").contains("" + e.getSQLState());
            if (!createdByAnother) throw e;
        }
        return pool;
    }
}
