# After a reload, the database servers restart one at a time, and the status is OK in between.
- name: Wait until the drivers have restarted
  vars:
    clustd_seen: "{{ clustd_after.stdout | default('{}', true) | from_json }}"
  ansible.builtin.command: clustd status --json --config {{ clustd_file }}
  register: clustd_after
  changed_when: false
  failed_when: "'nodes' not in clustd_seen"
  until: >-
    not clustd_seen.reloading | default(false)
    and clustd_seen.nodes | default([]) | selectattr('link', 'eq', 'self') | map(attribute='drivers') | flatten
        | selectattr('state', 'in', ['starting', 'stopping']) | list | length == 0
  retries: "{{ clustd_wait }}"
  delay: 1

- name: Record whether a restart is required
  vars:
    clustd_seen: "{{ clustd_after.stdout | from_json }}"
  ansible.builtin.set_fact:
    clustd_restart:
      host: "{{ inventory_hostname }}"
      is_master: "{{ clustd_seen.master == clustd_seen.self }}"
      is_due: "{{ clustd_seen.alarms | selectattr('code', 'eq', 'restart-required') | selectattr('node', 'eq', clustd_seen.self) | list | length > 0 }}"

- name: Restart one machine at a time, the master last
  ansible.builtin.include_tasks: restart_one.yml
  loop: >-
    {{ clustd_present | map(attribute='host') | map('extract', hostvars, 'clustd_restart')
       | selectattr('is_due') | sort(attribute='is_master') | map(attribute='host') | list }}
  loop_control:
    loop_var: clustd_turn
