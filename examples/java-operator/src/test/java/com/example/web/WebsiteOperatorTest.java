package com.example.web;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.fabric8.kubeapitest.junit.EnableKubeAPIServer;
import io.fabric8.kubeapitest.junit.KubeConfig;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import java.io.File;
import java.util.Objects;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;

@EnableKubeAPIServer
class WebsiteOperatorTest {
  private static final PatchContext MERGE = PatchContext.of(PatchType.JSON_MERGE);
  // On a busy CI machine, a new JVM can need more than fabric8's default of ten seconds for its first request.
  private static final int TIMEOUT_SECONDS = 120;

  @KubeConfig static String kubeconfig; // kube-api-test sets it.
  static KubernetesClient client;
  static WebsiteOperator operator;

  @RegisterExtension ExplainFailure explain = new ExplainFailure(() -> client);

  @BeforeAll
  static void startOperator() {
    var config = Config.fromKubeconfig(kubeconfig);
    config.setRequestTimeout(TIMEOUT_SECONDS * 1000);
    config.setConnectionTimeout(TIMEOUT_SECONDS * 1000);
    client = new KubernetesClientBuilder().withConfig(config).build();
    var crd = client.apiextensions().v1().customResourceDefinitions().load(new File("crd.yaml"));
    crd.create();
    await(crd, current -> current.getStatus().getConditions().stream()
        .anyMatch(condition -> condition.getType().equals("Established") && condition.getStatus().equals("True")));
    operator = new WebsiteOperator(client);
  }

  @AfterAll
  static void stopOperator() {
    operator.close();
    client.close();
  }

  @Test
  void createsDeploymentAndService() {
    deploy("blog");

    var spec = deployment("blog").get().getSpec();
    var service = client.services().inNamespace("default").withName("blog").get();
    assertEquals(2, spec.getReplicas(), "the default in the CRD");
    assertEquals(spec.getTemplate().getMetadata().getLabels(), service.getSpec().getSelector());
  }

  @Test
  void reportsStatus() {
    var site = deploy("shop");

    // No pods run, so the test writes the status that the Deployment controller would.
    deployment("shop").subresource("status").patch(MERGE, "{\"status\": {\"replicas\": 2, \"readyReplicas\": 2}}");

    await(site, current -> current.getStatus().readyReplicas() == 2);
  }

  @Test
  void revertsManualChanges() {
    deploy("wiki");

    deployment("wiki").patch(MERGE, "{\"spec\": {\"replicas\": 9}}");

    await(deployment("wiki"), current -> current.getSpec().getReplicas() == 2);
  }

  @Test
  void rejectsLongName() {
    var error = assertThrows(KubernetesClientException.class, () -> deploy("a".repeat(64)));

    assertTrue(error.getMessage().contains("the name must be a DNS label"), error.getMessage());
  }

  @Test
  void deletionRemovesListing() {
    var site = deploy("news");
    var listing = client.configMaps().inNamespace("kube-public").withName("news.default");
    assertEquals("http://news.default.svc", listing.get().getData().get("url"));

    site.delete();

    site.waitUntilCondition(Objects::isNull, TIMEOUT_SECONDS, SECONDS);
    assertNull(listing.get());
  }

  @Test
  @EnabledIfSystemProperty(named = "garbageCollection", matches = "true")
  void deletionRemovesDeployment() {
    deploy("forum").delete();

    deployment("forum").waitUntilCondition(Objects::isNull, TIMEOUT_SECONDS, SECONDS);
  }

  /** Creates a Website and waits until the operator has reconciled it. */
  private static Resource<Website> deploy(String name) {
    var site = new Website();
    site.setMetadata(new ObjectMetaBuilder().withNamespace("default").withName(name).build());
    site.setSpec(new Website.Spec("nginx:1.29", null));
    client.resource(site).create();
    var resource = client.resources(Website.class).inNamespace("default").withName(name);
    await(resource, current -> current.getStatus() != null);
    return resource;
  }

  private static Resource<Deployment> deployment(String name) {
    return client.apps().deployments().inNamespace("default").withName(name);
  }

  private static <T> void await(Resource<T> resource, Predicate<T> condition) {
    resource.waitUntilCondition(current -> current != null && condition.test(current), TIMEOUT_SECONDS, SECONDS);
  }
}
