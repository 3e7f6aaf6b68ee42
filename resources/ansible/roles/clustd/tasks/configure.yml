# clustd_listed: the machines for cluster.machines.
- name: Read the present configuration
  ansible.builtin.import_tasks: read.yml

- name: Write the configuration
  ansible.builtin.template:
    src: config.yml.j2
    dest: "{{ clustd_file }}"
    owner: root
    group: root
    mode: "0400"
    validate: sh -c {{ ('exec <"$1"; ' ~ clustd_check_script ~ ' ' ~ clustd_comparison) | quote }} sh %s
  diff: false # The file contains the secret.
  register: clustd_written

- name: Preview the new configuration
  ansible.builtin.include_tasks: preview.yml
  when: ansible_check_mode and clustd_written is changed

- name: Start clustd, now and at boot
  ansible.builtin.systemd:
    name: clustd
    state: started
    enabled: true

# An interrupted run may have written the file without a reload.
- name: Compare the file with the running configuration
  ansible.builtin.command: clustd reload --dry-run --json --config {{ clustd_file }}
  register: clustd_pending
  changed_when: false
  when: clustd_written is not changed

- name: Reload the configuration
  ansible.builtin.command: clustd reload --config {{ clustd_file }}
  changed_when: true
  when: not ansible_check_mode and (clustd_written is changed or (clustd_pending.stdout | from_json).changes | length > 0)
