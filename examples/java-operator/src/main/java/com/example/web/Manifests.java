package com.example.web;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServiceBuilder;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.DeploymentBuilder;
import java.util.Map;

/** The objects that a Website should have. */
final class Manifests {
  /** The namespace in which the Websites of all namespaces are listed. */
  static final String DIRECTORY = "kube-public";

  private Manifests() {}

  static Deployment deployment(Website site) {
    return new DeploymentBuilder()
        .withMetadata(ownedBy(site))
        .withNewSpec()
          .withReplicas(site.getSpec().replicas())
          .withNewSelector().withMatchLabels(labels(site)).endSelector()
          .withNewTemplate()
            .withNewMetadata().withLabels(labels(site)).endMetadata()
            .withNewSpec().addNewContainer().withName("web").withImage(site.getSpec().image()).endContainer().endSpec()
          .endTemplate()
        .endSpec()
        .build();
  }

  static Service service(Website site) {
    return new ServiceBuilder()
        .withMetadata(ownedBy(site))
        .withNewSpec().withSelector(labels(site)).addNewPort().withName("http").withPort(80).endPort().endSpec()
        .build();
  }

  /** Returns the ConfigMap that publishes a Website's address. It is named NAME.NAMESPACE. */
  static ConfigMap listing(Website site) {
    String host = site.getMetadata().getName() + "." + site.getMetadata().getNamespace();
    return new ConfigMapBuilder()
        .withNewMetadata().withNamespace(DIRECTORY).withName(host).withLabels(labels(site)).endMetadata()
        .addToData("url", "http://" + host + ".svc")
        .build();
  }

  private static Map<String, String> labels(Website site) {
    return Map.of("web.example.com/website", site.getMetadata().getName());
  }

  private static ObjectMeta ownedBy(Website site) {
    return new ObjectMetaBuilder()
        .withNamespace(site.getMetadata().getNamespace())
        .withName(site.getMetadata().getName())
        .addNewOwnerReference()
          .withApiVersion(site.getApiVersion())
          .withKind(site.getKind())
          .withName(site.getMetadata().getName())
          .withUid(site.getMetadata().getUid())
          .withController(true)
        .endOwnerReference()
        .build();
  }
}
