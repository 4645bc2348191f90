package lockcheck;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import org.springframework.core.Ordered;
import org.springframework.util.StreamUtils;
import org.springframework.web.servlet.HandlerInterceptor;

/**
 * Sends each request of a test to BASE_URL, and returns the copy's answer in place of the local one.
 * It is the first filter. It is also the first interceptor, because a MockMvc may be built without filters.
 */
class Forwarder implements Filter, HandlerInterceptor, Ordered {
    private static final int LONGEST_SILENCE_MILLISECONDS = 120_000;

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain) throws IOException, ServletException {
        forward((HttpServletRequest) request, (HttpServletResponse) response, false);
    }

    @Override
    public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler) throws IOException, ServletException {
        forward(request, response, true);
        return false;
    }

    private static void forward(HttpServletRequest request, HttpServletResponse response, boolean lacksFilters) throws IOException, ServletException {
        byte[] message = new RequestText(request).bytes();
        URI base = URI.create(System.getenv("BASE_URL"));
        Rollback.beforeRequest();
        // Java's HTTP clients refuse either PATCH or the header Host, from which the application builds its links.
        try (Socket socket = new Socket(base.getHost(), base.getPort())) {
            socket.setSoTimeout(LONGEST_SILENCE_MILLISECONDS);
            socket.getOutputStream().write(message);
            readAnswer(socket.getInputStream(), response);
        }
        Rollback.afterRequest();

        int status = response.getStatus();
        boolean isDenied = status == 401 || status == 403 || status == 302;
        boolean evadesSecurity = lacksFilters && request.getHeader("Authorization") == null;
        if (isDenied && (evadesSecurity || hasMockLogin(request))) {
            TestRules.excuse("the replica answered " + status + ", because a mock login, session or CSRF token does not reach it");
        }
    }

    private static boolean hasMockLogin(HttpServletRequest request) {
        boolean hasMockAttribute = Collections.list(request.getAttributeNames()).stream()
                .anyMatch(name -> name.startsWith("org.springframework.security.test."));
        return hasMockAttribute || request.getSession(false) != null;
    }

    private static void readAnswer(InputStream answer, HttpServletResponse response) throws IOException {
        String statusLine = readLine(answer);
        response.setStatus(Integer.parseInt(statusLine.split(" ")[1]));
        for (String line = readLine(answer); !line.isEmpty(); line = readLine(answer)) {
            String[] header = line.split(": *", 2);
            if (!RequestText.isAboutConnection(header[0])) {
                response.addHeader(header[0], header[1]);
            }
        }
        StreamUtils.copy(answer, response.getOutputStream());
    }

    private static String readLine(InputStream answer) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = answer.read(); next != '\n'; next = answer.read()) {
            if (next < 0) {
                throw new IOException("lockcheck: the replica closed the connection without a response");
            }
            line.write(next);
        }
        return new String(line.toByteArray(), StandardCharsets.ISO_8859_1).trim();
    }
}
