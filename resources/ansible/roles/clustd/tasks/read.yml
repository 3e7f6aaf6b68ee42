- name: Read the configuration
  ansible.builtin.slurp:
    src: "{{ clustd_file }}"
  register: clustd_slurped
  no_log: true

- name: Parse the configuration as YAML
  ansible.builtin.set_fact:
    clustd_current: "{{ clustd_slurped.content | b64decode | clustd_parse_config }}"
    clustd_is_owned: "{{ (clustd_slurped.content | b64decode).startswith(clustd_marker) }}"
  no_log: true
