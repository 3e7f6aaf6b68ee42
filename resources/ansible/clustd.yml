# Makes the machines of the inventory group "clustd" a cluster. See ANSIBLE.md in clustd's manual.
#
#   ansible-playbook -i inventory.yml clustd.yml
- name: Set up, change and upgrade a clustd cluster
  hosts: "{{ clustd_group | default('clustd') }}"
  become: true
  gather_facts: false
  roles:
    - clustd
