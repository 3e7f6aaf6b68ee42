- name: Ask whether a restart is required
  ansible.builtin.command: clustd status --json --config {{ clustd_file }}
  register: clustd_after
  changed_when: false
  failed_when: "'nodes' not in clustd_after.stdout | default('{}', true) | from_json"

- name: Record whether a restart is required
  vars:
    status: "{{ clustd_after.stdout | from_json }}"
  ansible.builtin.set_fact:
    clustd_restart:
      host: "{{ inventory_hostname }}"
      is_master: "{{ status.master == status.self }}"
      is_due: "{{ status.alarms | selectattr('code', 'eq', 'restart-required') | selectattr('node', 'eq', status.self) | list | length > 0 }}"

- name: Restart one machine at a time, the master last
  ansible.builtin.include_tasks: restart_one.yml
  loop: >-
    {{ clustd_present | map(attribute='host') | map('extract', hostvars, 'clustd_restart')
       | selectattr('is_due') | sort(attribute='is_master') | map(attribute='host') | list }}
  loop_control:
    loop_var: clustd_turn
