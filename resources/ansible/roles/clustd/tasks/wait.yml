# Fewer than three machines cannot tolerate a failure, so their status is never OK.
- name: Wait until the cluster is healthy
  ansible.builtin.command: >-
    clustd status --config {{ clustd_file }} --wait {{ clustd_wait }}s {{ '--for served' if clustd_size | int < 3 else '' }}
  changed_when: false
