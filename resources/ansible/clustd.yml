# Makes the machines of the inventory group "clustd" a cluster. See ANSIBLE.md in clustd's manual.
#
#   ansible-playbook -i inventory.yml clustd.yml
- name: Set up, change and upgrade a clustd cluster
  hosts: "{{ clustd_group | default('clustd') }}"
  become: true
  strategy: linear # The machines take turns, and a failure on one must stop all.
  gather_facts: false
  roles:
    - clustd
