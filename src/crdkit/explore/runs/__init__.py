"""Takes an operator through a history, and records the transcript. A run asks when a step may end, and decides nothing.

This code runs in the worker processes. `worker` receives a job, and starts a `run`: one start of the `operator` on a
`cluster` that has been reset to the `setup`. A *procedure* then performs the steps of the history. The procedures are
in `procedures`, `faults`, `external_changes` and `edits`.

Meanwhile the `journal` collects the requests, the changes of objects and the output, and a `recorder` cuts them into
steps. An `attempt` builds the transcript from those steps. Whenever the operator is at rest, the attempt sends its
unfinished transcript to the *supervisor*, which stands for the main process, and asks whether the step may end. If the
supervisor never agrees, the step ends with the recovery timeout.

An operator is *idle* if it has neither written nor used the CPU for a short *quiet period*. A run is *settled*, or at
rest, if the operator is idle, or if the objects have stayed the same for some seconds although it is not.
"""
