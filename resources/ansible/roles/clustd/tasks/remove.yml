- name: Let new machines catch up before others leave
  ansible.builtin.import_tasks: wait.yml
  vars:
    clustd_size: "{{ clustd_present | length + clustd_leaving | length }}"
  when: clustd_self in clustd_joining and clustd_leaving | selectattr('unfinished') | list | length == 0

# The master refuses a departure that would cost the majority or committed data.
- name: Leave the cluster
  ansible.builtin.command: clustd leave --if-needed --yes --json --config {{ clustd_file }}
  register: clustd_left
  changed_when: clustd_left.rc == 0 and (clustd_left.stdout | from_json).changed
  throttle: 1
  when: clustd_self in clustd_leaving

- name: Remove those machines from the configuration
  ansible.builtin.include_tasks: configure.yml
  vars:
    clustd_listed: "{{ clustd_present }}"
  when: clustd_self.state == 'present'
