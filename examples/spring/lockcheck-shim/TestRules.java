package lockcheck;

import java.lang.reflect.AnnotatedElement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.opentest4j.TestAbortedException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

/** Skips the tests that cannot work against a copy, and prints why. Any other failure stays a failure. */
public class TestRules implements ExecutionCondition, BeforeEachCallback, AfterEachCallback, AfterAllCallback,
        TestExecutionExceptionHandler, LifecycleMethodExecutionExceptionHandler {
    /** Matches the stack frames of assertions about things that no HTTP answer has. */
    private static final Pattern LOOKS_INSIDE = Pattern.compile("org\\.springframework\\..*("
            + "(View|Model|Handler|FlashAttribute|Request|SecurityMockMvc)ResultMatchers"
            + "|StatusResultMatchers.*reason|forwardedUrl|[aA]syncDispatch|getAsyncResult).*");

    /** Why the current test may fail against a copy although it is right, or null. */
    private static volatile String excuse;

    private static int skipped;

    static void excuse(String reason) {
        excuse = reason;
    }

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext test) {
        if (!test.getTestClass().isPresent()) {
            return ConditionEvaluationResult.enabled(null);
        }
        Class<?> type = test.getRequiredTestClass();
        boolean isClass = !test.getTestMethod().isPresent();
        boolean hasNestedCandidate = isClass && Arrays.stream(type.getDeclaredClasses()).anyMatch(TestRules::canSendRequests);
        if (canSendRequests(type) || hasNestedCandidate) {
            return ConditionEvaluationResult.enabled(null);
        }
        String reason = "it is no @SpringBootTest with MockMvc or a port";
        return ConditionEvaluationResult.disabled(has(type, "WebMvcTest") ? report(test, reason) : reason);
    }

    @Override
    public void beforeEach(ExtensionContext test) throws SQLException {
        excuse = null;
        List<String> mocks = mockBeans(test);
        if (!mocks.isEmpty() && !"true".equals(System.getenv("LOCKCHECK_IGNORE_MOCKS"))) {
            throw new TestAbortedException(report(test, "the replicas would call the real beans in place of the mocks " + mocks));
        }
        boolean isClassTransactional = withEnclosing(test.getRequiredTestClass()).stream().anyMatch(type -> has(type, "Transactional"));
        if (isClassTransactional || has(test.getRequiredTestMethod(), "Transactional")) {
            Rollback.beforeTest();
        }
    }

    @Override
    public void afterEach(ExtensionContext test) throws SQLException {
        Rollback.afterTest();
    }

    @Override
    public void afterAll(ExtensionContext test) {
        printNote();
    }

    @Override
    public void handleBeforeEachMethodExecutionException(ExtensionContext test, Throwable failure) throws Throwable {
        handleTestExecutionException(test, failure);
    }

    @Override
    public void handleTestExecutionException(ExtensionContext test, Throwable failure) throws Throwable {
        String reason = excuse;
        if (Arrays.stream(failure.getStackTrace()).anyMatch(TestRules::looksInside)) {
            reason = "it asserts on a view, a model or something else that stays inside the replica";
        } else if (failure.getClass().getName().startsWith("org.mockito.exceptions.verification.")) {
            reason = "it verifies a call of a mock or a spy, which the replica does not have";
        }
        if (reason == null) {
            throw failure;
        }
        throw new TestAbortedException(report(test, reason), failure);
    }

    private static boolean looksInside(StackTraceElement frame) {
        return LOOKS_INSIDE.matcher(frame.getClassName() + "." + frame.getMethodName()).matches();
    }

    private static String report(ExtensionContext test, String reason) {
        String method = test.getTestMethod().map(found -> "." + found.getName()).orElse("");
        System.out.println("lockcheck: skipped " + test.getRequiredTestClass().getSimpleName() + method + ": " + reason);
        skipped++;
        printNote();
        return reason;
    }

    /** lockcheck shows the last line of this form with its verdict. */
    private static void printNote() {
        if (skipped > 0) {
            System.out.println("lockcheck note: the shim skipped tests that cannot work against a replica (" + skipped + "), so routes may be missing");
        }
    }

    private static boolean canSendRequests(Class<?> test) {
        boolean startsApplication = false;
        boolean hasClient = false;
        for (Class<?> type : withEnclosing(test)) {
            SpringBootTest settings = AnnotatedElementUtils.findMergedAnnotation(type, SpringBootTest.class);
            boolean hasPort = settings != null && settings.webEnvironment().isEmbedded();
            startsApplication |= settings != null;
            hasClient |= hasPort || has(type, "AutoConfigureMockMvc") || mentionsMockMvc(type);
        }
        return startsApplication && hasClient;
    }

    /** Reports whether a class or a superclass has a field for a MockMvc, or for the context from which one is built. */
    private static boolean mentionsMockMvc(Class<?> type) {
        if (type == null) {
            return false;
        }
        boolean hasField = Arrays.stream(type.getDeclaredFields())
                .anyMatch(field -> field.getType().getSimpleName().matches("MockMvc.*|.*TestClient|.*WebApplicationContext"));
        return hasField || mentionsMockMvc(type.getSuperclass());
    }

    private static List<Class<?>> withEnclosing(Class<?> test) {
        List<Class<?>> types = new ArrayList<>();
        for (Class<?> type = test; type != null; type = type.getEnclosingClass()) {
            types.add(type);
        }
        return types;
    }

    /** Looks for an annotation by its simple name, because the package depends on the version of Spring Boot. */
    private static boolean has(AnnotatedElement element, String annotation) {
        return MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).stream()
                .anyMatch(found -> found.getType().getSimpleName().equals(annotation));
    }

    private static List<String> mockBeans(ExtensionContext test) {
        ConfigurableListableBeanFactory beans = ((ConfigurableApplicationContext) SpringExtension.getApplicationContext(test)).getBeanFactory();
        List<String> names = new ArrayList<>(Arrays.asList(beans.getSingletonNames()));
        names.removeIf(name -> !isMock(beans.getSingleton(name)));
        return names;
    }

    /** Reports whether a bean is a mock of Mockito's. A spy is none, because it behaves like the copy's bean. */
    static boolean isMock(Object bean) {
        String name = "org.mockito.internal.util.MockUtil";
        if (bean == null || !ClassUtils.isPresent(name, null)) {
            return false;
        }
        Class<?> mockito = ClassUtils.resolveClassName(name, null);
        boolean isMockOrSpy = ReflectionTestUtils.invokeMethod(mockito, "isMock", bean);
        return isMockOrSpy && !ReflectionTestUtils.<Boolean>invokeMethod(mockito, "isSpy", bean);
    }
}
