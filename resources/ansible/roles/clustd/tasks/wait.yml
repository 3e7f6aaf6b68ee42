# Fewer than three machines cannot tolerate a failure, so their status is never OK.
- name: Wait until the cluster is healthy
  ansible.builtin.command: >-
    clustd status --config {{ clustd_file }} --wait {{ clustd_wait }}s {{ '--for served' if clustd_size | int < 3 else '' }}
  changed_when: false

- name: Wait until the redundancy checks pass
  ansible.builtin.command: clustd status --json --config {{ clustd_file }}
  register: clustd_redundancy
  changed_when: false
  until: clustd_redundancy.rc == 0 and 'redundancy_gap' not in clustd_redundancy.stdout | from_json
  retries: "{{ clustd_wait }}"
  delay: 1
  when: clustd_size | int == 2
