package com.example.web;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.util.Objects;

/** Brings the objects and the status of one Website up to date. */
record Reconciler(KubernetesClient client) {
  static final String FINALIZER = "web.example.com/listing";
  private static final String FIELD_MANAGER = "website-operator";

  void reconcile(String namespace, String name) {
    // An informer's cache may not have the operator's own last write yet, so this reads from the server.
    Website site = client.resources(Website.class).inNamespace(namespace).withName(name).get();
    if (site == null) {
      return;
    }
    if (site.isMarkedForDeletion()) {
      cleanUp(site);
      return;
    }
    if (site.addFinalizer(FINALIZER)) {
      site = client.resource(site).update();
    }
    Deployment deployment = apply(Manifests.deployment(site));
    apply(Manifests.service(site));
    apply(Manifests.listing(site));

    var status = new Website.Status(Objects.requireNonNullElse(deployment.getStatus().getReadyReplicas(), 0));
    if (!status.equals(site.getStatus())) {
      site.setStatus(status);
      client.resource(site).updateStatus();
    }
  }

  /** Deletes the listing. It is in another namespace, so it cannot have the Website as its owner. */
  private void cleanUp(Website site) {
    HasMetadata listing = client.resource(Manifests.listing(site)).get();
    if (listing != null && isOurs(listing)) {
      client.resource(listing).delete();
    }
    if (site.removeFinalizer(FINALIZER)) {
      client.resource(site).update();
    }
  }

  /** Creates or updates an object with server-side apply, unless someone else has one with that name. */
  private <T extends HasMetadata> T apply(T desired) {
    T existing = client.resource(desired).get();
    if (existing != null && !isOurs(existing)) {
      throw new IllegalStateException(desired.getKind() + " " + desired.getMetadata().getName() + " already exists");
    }
    return client.resource(desired).fieldManager(FIELD_MANAGER).forceConflicts().serverSideApply();
  }

  private static boolean isOurs(HasMetadata object) {
    return object.getMetadata().getManagedFields().stream().anyMatch(entry -> FIELD_MANAGER.equals(entry.getManager()));
  }
}
