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

    # apt would skip such a package and report success. Some systems do not install the files of /usr/share.
    - name: Compare the contents of a package that has the installed version
      ansible.builtin.shell:
        executable: /bin/bash
        cmd: |
          set -e -o pipefail
          dpkg-deb --info {{ clustd_cached_deb }} md5sums | cmp - <(dpkg-query --control-show clustd md5sums)
          dpkg-deb --fsys-tarfile {{ clustd_cached_deb }} |
            tar -x --exclude=./etc --exclude=./usr/share --to-command='cmp - "/$TAR_FILENAME"'
      register: clustd_contents
      changed_when: false
      failed_when: false
      when: not ansible_check_mode and clustd_compared.rc == 0

    - name: Refuse another build with the installed version
      ansible.builtin.fail:
        msg: >-
          {{ clustd_deb }} has the same version as the package on {{ inventory_hostname }}, but the installed files differ.
          Build it again with a higher version: './dev package --version VERSION'.
      when: clustd_contents.rc | default(0) != 0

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
