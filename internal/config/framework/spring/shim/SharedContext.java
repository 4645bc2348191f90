package lockcheck;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.scheduling.config.TaskManagementConfigUtils;
import org.springframework.util.ClassUtils;
import org.springframework.web.servlet.handler.MappedInterceptor;

/** Makes the tests' own application context share lockcheck's servers, run no jobs, and forward its requests. */
public class SharedContext implements ApplicationContextInitializer<ConfigurableApplicationContext>,
        BeanDefinitionRegistryPostProcessor, InstantiationAwareBeanPostProcessor {
    private ConfigurableEnvironment environment;
    private SystemEnvironmentPropertySource variables;

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        Map<String, Object> values = new HashMap<>(System.getenv());
        values.remove("SERVER_PORT");
        values.put("SPRING_TEST_DATABASE_REPLACE", "NONE");
        values.put("SPRING_QUARTZ_AUTO_STARTUP", "false");
        // Spring Boot reads a source as environment variables only if its name has this ending.
        variables = new SystemEnvironmentPropertySource("lockcheck-systemEnvironment", values);
        environment = context.getEnvironment();
        context.addBeanFactoryPostProcessor(this);
    }

    /** Tests put their own properties first, and may do so until the beans are created. */
    private void putVariablesFirst() {
        environment.getPropertySources().addFirst(variables);
    }

    @Override
    public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
        putVariablesFirst();
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        String scheduler = TaskManagementConfigUtils.SCHEDULED_ANNOTATION_PROCESSOR_BEAN_NAME;
        if (beans.containsBeanDefinition(scheduler)) {
            ((BeanDefinitionRegistry) beans).removeBeanDefinition(scheduler);
        }
        beans.addBeanPostProcessor(this);
        Forwarder forwarder = new Forwarder();
        beans.registerSingleton("lockcheckFilter", forwarder);
        beans.registerSingleton("lockcheckInterceptor", new MappedInterceptor((String[]) null, forwarder));
    }

    @Override
    public Object postProcessBeforeInstantiation(Class<?> type, String name) {
        putVariablesFirst();
        return null;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof DataSource) {
            requireSharedDatabase((DataSource) bean, name);
        }
        Class<?>[] interfaces = ClassUtils.getAllInterfaces(bean);
        boolean namesServer = Arrays.stream(interfaces)
                .anyMatch(type -> type.getSimpleName().matches("(Jdbc|Flyway|Liquibase|(Data)?Redis)ConnectionDetails"));
        // The details that Spring Boot builds from properties are right already, and other beans need their class.
        boolean isFromProperties = bean.getClass().getSimpleName().startsWith("Properties");
        if (!namesServer || isFromProperties) {
            return bean;
        }
        return Proxy.newProxyInstance(bean.getClass().getClassLoader(), interfaces, sharedDetails(bean));
    }

    /** Answers for a bean of {@code @ServiceConnection}, which takes precedence over all properties. */
    private static InvocationHandler sharedDetails(Object original) {
        return (proxy, method, arguments) -> {
            boolean isRedis = Arrays.stream(method.getDeclaringClass().getMethods()).map(Method::getName).anyMatch("getStandalone"::equals);
            switch (method.getName()) {
                case "getJdbcUrl":
                    return System.getenv("SPRING_DATASOURCE_URL");
                case "getDriverClassName":
                    return System.getenv("SPRING_DATASOURCE_DRIVER_CLASS_NAME");
                case "getUsername":
                    return isRedis ? null : System.getenv("SPRING_DATASOURCE_USERNAME");
                case "getPassword":
                    return isRedis ? null : System.getenv("SPRING_DATASOURCE_PASSWORD");
                case "getStandalone":
                    int port = Integer.parseInt(System.getenv("SPRING_DATA_REDIS_PORT"));
                    return method.getReturnType().getMethod("of", String.class, int.class).invoke(null, System.getenv("SPRING_DATA_REDIS_HOST"), port);
                default:
                    return method.invoke(original, arguments);
            }
        };
    }

    /** Stops the context before a migration or a test can write to a database that the copies do not use. */
    private static void requireSharedDatabase(DataSource source, String name) {
        String shared = System.getenv("SPRING_DATASOURCE_URL");
        if (shared == null || TestRules.isMock(source)) {
            return;
        }
        String address = shared.split("/")[2];
        try (Connection connection = source.getConnection()) {
            if (!connection.getMetaData().getURL().contains("//" + address + "/")) {
                throw new IllegalStateException("lockcheck: the bean " + name + " leads to another database than the replicas use."
                        + " Build it from a property, and set that property under env in lockcheck.yaml");
            }
        } catch (SQLException e) {
            throw new IllegalStateException("lockcheck: the bean " + name + " cannot reach its database", e);
        }
    }
}
