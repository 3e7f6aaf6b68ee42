- name: Let new machines catch up before others leave
  ansible.builtin.import_tasks: wait.yml
  vars:
    clustd_size: "{{ clustd_present | length + clustd_leaving | length }}"
  when: clustd_self in clustd_joining and clustd_leaving | selectattr('unfinished') | list | length == 0

# The master refuses a departure that would cost the majority or committed data.
# A refusal by a redundancy check ends once the data have been copied.
- name: Leave the cluster
  ansible.builtin.command: >-
    clustd leave --if-needed --yes --json --config {{ clustd_file }} {{ '--ignore-redundancy' if clustd_ignore_redundancy | bool else '' }}
  register: clustd_left
  changed_when: clustd_left.rc == 0 and (clustd_left.stdout | from_json).changed
  until: "'--ignore-redundancy' not in clustd_left.stdout"
  retries: "{{ clustd_wait }}"
  delay: 1
  throttle: 1
  when: clustd_self in clustd_leaving

- name: Remove those machines from the configuration
  ansible.builtin.include_tasks: configure.yml
  vars:
    clustd_listed: "{{ clustd_present }}"
  when: clustd_self.state == 'present'
