# For --check.
- name: Compare the new configuration with the present one
  ansible.builtin.command:
    argv: [sh, -c, "{{ clustd_check_script }} --json --against {{ clustd_file }}"]
    stdin: "{{ lookup('ansible.builtin.template', 'config.yml.j2') }}"
  register: clustd_previewed
  check_mode: false
  changed_when: false
  failed_when: false
  no_log: true

- name: Show what would change and restart
  ansible.builtin.debug:
    msg: >-
      {{ (clustd_previewed.stdout | from_json).changes if clustd_previewed.rc == 0 else clustd_previewed.stderr }}
  failed_when: clustd_previewed.rc != 0
