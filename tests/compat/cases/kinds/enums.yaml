cases:
- name: explain
  steps:
  - kubectl: explain pod.spec.restartPolicy
  - kubectl: explain certificatesigningrequest.spec.usages
  - kubectl: explain resourceclaim.spec.devices.requests.exactly.allocationMode
