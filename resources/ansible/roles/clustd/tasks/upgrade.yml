# All hosts include this file for each turn. Ansible would otherwise order the turns by host.
- name: Upgrade {{ clustd_turn }}
  when: inventory_hostname == clustd_turn
  vars:
    clustd_size: "{{ clustd_members | length }}"
  block:
    # A machine whose clustd is down cannot be lost a second time, and the package may repair it.
    - name: Wait before the upgrade
      ansible.builtin.import_tasks: ask.yml
      vars:
        clustd_question: may-stop --accept-downtime
      when: clustd_self.is_running

    - name: Wait before the upgrade, with an earlier release
      ansible.builtin.import_tasks: wait.yml
      when: clustd_self.is_running and clustd_answer.rc == 2

    - name: Upgrade the package on {{ clustd_turn }}
      ansible.builtin.apt:
        deb: "{{ clustd_cached_deb }}"
        allow_downgrade: "{{ clustd_allow_downgrade }}"

    # If the new version refuses the file, the package leaves the previous one running and succeeds.
    - name: Check that the new version accepts the configuration
      ansible.builtin.command: clustd check --file-only {{ clustd_file }}
      changed_when: false

    - name: Wait after the upgrade
      ansible.builtin.import_tasks: ask.yml
      vars:
        clustd_question: is-back --ignore-maintenance
      when: clustd_self.is_running

    - name: Wait after the upgrade, with an earlier release
      ansible.builtin.import_tasks: wait.yml
      when: clustd_self.is_running and clustd_answer.rc == 2
