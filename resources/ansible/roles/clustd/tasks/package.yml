- name: Install or upgrade the package
  when: clustd_deb | length > 0 and clustd_self.state == 'present'
  block:
    - name: Create the directory for the package
      ansible.builtin.file:
        path: "{{ clustd_cached_deb | dirname }}"
        state: directory
        mode: "0755"

    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ clustd_deb }}"
        dest: "{{ clustd_cached_deb }}"
        mode: "0644"
      register: clustd_copied

    - name: Compare the package with the installed version
      ansible.builtin.shell: >-
        test "$(dpkg-query -W -f '${db:Status-Status} ${Version}' clustd)" = "installed $(dpkg-deb -f {{ clustd_cached_deb }} Version)"
      register: clustd_compared
      changed_when: false
      failed_when: false

    - name: Show the machines that would be upgraded
      ansible.builtin.debug:
        msg: >-
          {{ inventory_hostname }} would be upgraded. {{ 'If a live upgrade is not possible, the service would move to another machine.'
            if clustd_self.is_master else 'Its running drivers would restart.' }}
      when: ansible_check_mode and clustd_self.is_member and clustd_copied is changed

    # The members come first, because a machine can only join through one that is not older.
    - name: Upgrade the members one at a time, the master last
      ansible.builtin.include_tasks: upgrade.yml
      loop: "{{ clustd_present | selectattr('is_member') | sort(attribute='is_master') | map(attribute='host') | list }}"
      loop_control:
        loop_var: clustd_turn
      when: not ansible_check_mode and hostvars[clustd_turn].clustd_compared.rc != 0

    - name: Install the package on new machines
      ansible.builtin.apt:
        deb: "{{ clustd_cached_deb }}"
        allow_downgrade: "{{ clustd_allow_downgrade }}"
      when: not clustd_self.is_member and not ansible_check_mode and clustd_compared.rc != 0
