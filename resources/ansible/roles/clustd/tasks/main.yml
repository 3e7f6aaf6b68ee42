# Each step decides by the state of the machines, not by what an earlier task has changed. A run
# that was interrupted therefore continues when it is repeated.
- name: Manage the cluster
  any_errors_fatal: true
  block:
    # With import_tasks here, ansible-core 2.19 loses the play's "become".
    - name: Inspect the machines
      ansible.builtin.include_tasks: inspect.yml

    - name: Install the package
      ansible.builtin.include_tasks: package.yml

    # clustd ignores the return of a machine whose departure is not yet in the files.
    - name: Record earlier changes of the membership
      ansible.builtin.include_tasks: configure.yml
      vars:
        clustd_listed: "{{ clustd_members }}"
      when:
        - clustd_joining | rejectattr('is_member') | list | length > 0
        - clustd_members | selectattr('admission_waits') | list | length > 0
        - clustd_self.is_member and not clustd_self.unfinished and not ansible_check_mode

    - name: Add machines
      ansible.builtin.include_tasks: add.yml
      when: clustd_joining | length > 0 and not ansible_check_mode

    # Machines that are about to leave stay in the list until the master has removed them.
    - name: Configure the members
      ansible.builtin.include_tasks: configure.yml
      vars:
        clustd_listed: "{{ clustd_present + clustd_leaving | selectattr('is_member') | list }}"
      when:
        - clustd_self.is_member or (clustd_self.state == 'present' and not ansible_check_mode)
        - "'leave' not in clustd_self.unfinished"

    - name: Remove machines
      ansible.builtin.include_tasks: remove.yml
      when: clustd_leaving | length > 0 and not ansible_check_mode

    - name: Restart where a changed key requires it
      ansible.builtin.include_tasks: restart.yml
      when: clustd_self.state == 'present' and not ansible_check_mode

    - name: Verify the result
      ansible.builtin.include_tasks: wait.yml
      vars:
        clustd_size: "{{ clustd_present | length }}"
      when: clustd_self.state == 'present' and not ansible_check_mode
