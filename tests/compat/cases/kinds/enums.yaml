cases:
- name: explain
  steps:
  - kubectl: explain namespace --recursive
