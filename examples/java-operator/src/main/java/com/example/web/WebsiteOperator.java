package com.example.web;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.Informable;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Reconciles a Website whenever it or one of its objects changes. */
public final class WebsiteOperator implements AutoCloseable {
  private final List<SharedIndexInformer<?>> informers = new ArrayList<>();
  private final WorkQueue<Key> queue;

  private record Key(String namespace, String name) {}

  public static void main(String[] arguments) throws InterruptedException {
    new WebsiteOperator(new KubernetesClientBuilder().build());
    Thread.currentThread().join();
  }

  /** Starts the operator in the background. */
  public WebsiteOperator(KubernetesClient client) {
    var reconciler = new Reconciler(client);
    queue = new WorkQueue<>(key -> reconciler.reconcile(key.namespace(), key.name()));
    inform(client.resources(Website.class).inAnyNamespace(), this::enqueueSameName);
    inform(client.apps().deployments().inAnyNamespace(), this::enqueueSameName);
    inform(client.services().inAnyNamespace(), this::enqueueSameName);
    inform(client.configMaps().inNamespace(Manifests.DIRECTORY), this::enqueueListed);
  }

  private void enqueueSameName(HasMetadata object) {
    queue.add(new Key(object.getMetadata().getNamespace(), object.getMetadata().getName()));
  }

  private void enqueueListed(HasMetadata listing) {
    String[] parts = listing.getMetadata().getName().split("\\.");
    if (parts.length == 2) {
      queue.add(new Key(parts[1], parts[0]));
    }
  }

  private <T> void inform(Informable<T> objects, Consumer<? super T> onChange) {
    SharedIndexInformer<T> informer = objects.runnableInformer(0);
    // Some errors would otherwise stop the informer for good, such as a first list that fails.
    informer.exceptionHandler((started, error) -> true);
    informer.addEventHandler(new ResourceEventHandler<T>() {
      @Override
      public void onAdd(T object) {
        onChange.accept(object);
      }

      @Override
      public void onUpdate(T old, T object) {
        onChange.accept(object);
      }

      @Override
      public void onDelete(T object, boolean finalStateUnknown) {
        onChange.accept(object);
      }
    });
    informers.add(informer);
    informer.start();
  }

  @Override
  public void close() {
    informers.forEach(SharedIndexInformer::close);
    queue.close();
  }
}
