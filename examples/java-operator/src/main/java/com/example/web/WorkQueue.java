package com.example.web;

import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Handles keys one at a time, and retries those that fail with exponential back-off. */
final class WorkQueue<K> implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(WorkQueue.class.getName());
  private static final long FIRST_DELAY_MILLIS = 100;
  private static final long LONGEST_DELAY_MILLIS = 10_000;

  private final ScheduledThreadPoolExecutor worker = new ScheduledThreadPoolExecutor(1, new DiscardPolicy());
  private final Set<K> waiting = ConcurrentHashMap.newKeySet();
  private final Map<K, Retry> retries = new HashMap<>(); // Only the worker uses it.
  private final Consumer<K> handler;

  private record Retry(long delayMillis, Future<?> task) {}

  WorkQueue(Consumer<K> handler) {
    this.handler = handler;
  }

  /** Adds a key, unless it is already waiting. */
  void add(K key) {
    if (waiting.add(key)) {
      worker.execute(() -> handle(key));
    }
  }

  private void handle(K key) {
    waiting.remove(key); // A change from now on needs another turn.
    long delay = FIRST_DELAY_MILLIS;
    Retry previous = retries.remove(key);
    if (previous != null) {
      previous.task().cancel(false);
      delay = Math.min(2 * previous.delayMillis(), LONGEST_DELAY_MILLIS);
    }
    try {
      handler.accept(key);
    } catch (RuntimeException error) {
      LOG.log(Level.WARNING, "Retrying {0} in {1} ms: {2}", key, delay, error);
      retries.put(key, new Retry(delay, worker.schedule(() -> add(key), delay, TimeUnit.MILLISECONDS)));
    }
  }

  @Override
  public void close() {
    worker.shutdownNow();
  }
}
