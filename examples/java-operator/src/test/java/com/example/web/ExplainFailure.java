package com.example.web; // Copy this file beside your tests, and give it their package.

import static java.nio.charset.StandardCharsets.UTF_8;

import io.fabric8.kubernetes.client.KubernetesClient;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Prints what the API server saw during each test that fails. On a real kube-apiserver, it prints nothing.
 *
 * <pre>{@code @RegisterExtension ExplainFailure explain = new ExplainFailure(() -> client);}</pre>
 *
 * <p>Tests that run in parallel share their server, so they supply their own namespace too.
 */
final class ExplainFailure implements BeforeEachCallback, AfterTestExecutionCallback {
  private final Supplier<KubernetesClient> client;
  private final Supplier<String> namespace;
  private Instant since;

  ExplainFailure(Supplier<KubernetesClient> client) {
    this(client, () -> "");
  }

  ExplainFailure(Supplier<KubernetesClient> client, Supplier<String> namespace) {
    this.client = client;
    this.namespace = namespace;
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    since = Instant.now();
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    if (context.getExecutionException().isEmpty()) {
      return;
    }
    var test = URLEncoder.encode(context.getDisplayName(), UTF_8);
    var summary = client.get().raw("/crdkit/summary?since=" + since + "&test=" + test + "&namespace=" + namespace.get());
    if (summary != null) { // A real server responds with 404.
      System.err.print(summary);
    }
  }
}
