# Finds out what has to be done, and refuses what the role cannot do safely. Changes nothing.
- name: Check the variables
  ansible.builtin.assert:
    that:
      - clustd_state in ['present', 'absent', 'dead']
      - clustd_role in ['', 'voter', 'witness', 'standby']
      - clustd_settings is mapping and 'drivers' not in clustd_settings
      - "'machines' not in clustd_settings.cluster | default({})"
      - clustd_init_options is not search('--(machine|prefer|address|force|no-start|config|instance)')
      - clustd_init_options is not search('--last-resort') or 'last_resort' in clustd_settings
      - groups[clustd_group] | difference(ansible_play_batch) | length == 0
    fail_msg: >-
      The assertion shown here does not hold. The role needs all machines of the group {{ clustd_group }} at once,
      without --limit or serial, and the variables that ANSIBLE.md describes.
    quiet: true

- name: Look for a configuration and for unfinished commands
  ansible.builtin.command: ls -A {{ clustd_file | dirname }}
  register: clustd_found
  changed_when: false
  failed_when: false
  check_mode: false
  ignore_unreachable: true
  any_errors_fatal: false # It would end the run before the next task has explained why.
  when: clustd_state != 'dead'

- name: Refuse to work while a machine is unreachable
  ansible.builtin.assert:
    that: clustd_found is not unreachable
    fail_msg: >-
      {{ inventory_hostname }} is unreachable, so nothing was changed. Start it and repeat the run.
      If it is permanently lost, set clustd_state to dead for it.
    quiet: true

- name: Inspect the members
  ansible.builtin.import_tasks: read.yml
  when: clustd_is_member

# This fails where clustd is not running, which the later steps correct.
- name: Ask clustd for its status
  ansible.builtin.command: clustd status --json --config {{ clustd_file }}
  register: clustd_asked
  changed_when: false
  failed_when: false
  check_mode: false
  when: clustd_is_member

- name: Describe this machine
  vars:
    clustd_seen: "{{ clustd_asked.stdout | default('{}', true) | from_json }}"
    clustd_stated: "{{ {'uri': 'ws://' ~ clustd_endpoint, 'id': clustd_id, 'role': clustd_role, 'priority': clustd_priority} }}"
    clustd_file_hosts: "{{ [inventory_hostname] + groups[clustd_group] }}"
  ansible.builtin.set_fact:
    clustd_self:
      host: "{{ inventory_hostname }}"
      id: "{{ clustd_id }}"
      state: "{{ clustd_state }}"
      entry: >-
        {{ clustd_stated | clustd_machine_entry(clustd_file_hosts | map('extract', hostvars, 'clustd_current') | select('defined') | list) }}
      is_member: "{{ clustd_is_member }}"
      is_running: "{{ 'nodes' in clustd_seen }}"
      is_master: "{{ clustd_seen.master | default(none) == clustd_id }}"
      hears: "{{ clustd_seen.nodes | default([]) | selectattr('link', 'eq', 'up') | map(attribute='id') | list }}"
      admission_waits: "{{ 'admission-waits' in clustd_seen.alarms | default([]) | map(attribute='code') }}"
      unfinished: >-
        {{ clustd_found.stdout | default('') | regex_findall('(?m)^[.]config[.]yml[.]unfinished-(init|join|leave)$') }}

- name: Describe the cluster
  vars:
    clustd_described: "{{ groups[clustd_group] | map('extract', hostvars, 'clustd_self') | list }}"
    clustd_wanted: "{{ clustd_described | selectattr('state', 'eq', 'present') | list }}"
    clustd_unwanted: "{{ clustd_described | selectattr('state', 'eq', 'absent') | list }}"
  ansible.builtin.set_fact:
    clustd_machines: "{{ clustd_described }}"
    clustd_members: "{{ clustd_described | selectattr('is_member') | list }}"
    clustd_present: "{{ clustd_wanted }}"
    clustd_joining: >-
      {{ clustd_wanted | rejectattr('is_member') | list
         + clustd_wanted | selectattr('is_member') | selectattr('unfinished', 'contains', 'init') | list
         + clustd_wanted | selectattr('is_member') | selectattr('unfinished', 'contains', 'join') | list }}
    clustd_leaving: "{{ (clustd_unwanted | selectattr('is_member') | list) | union(clustd_unwanted | selectattr('unfinished') | list) }}"

- name: Refuse an inventory that leaves no machine for the service
  ansible.builtin.assert:
    that: clustd_present | selectattr('entry.role', 'eq', 'voter') | list | length > 0
    fail_msg: The inventory leaves no voter. To end the cluster, run 'clustd leave --all' on the machine that is to keep the service.
    quiet: true

- name: Refuse to begin a cluster on an unknown machine
  ansible.builtin.assert:
    that:
      - clustd_first in clustd_present | selectattr('entry.role', 'eq', 'voter') | map(attribute='host')
      - clustd_machines | selectattr('state', 'eq', 'dead') | list | length == 0
    fail_msg: >-
      No machine is in a cluster yet. Set clustd_first to the voter that runs the service today,
      and delete dead machines from the inventory.
    quiet: true
  when: clustd_members | length == 0

- name: Refuse to remove a running machine as dead
  ansible.builtin.assert:
    that: clustd_id not in clustd_members | map(attribute='hears') | flatten
    fail_msg: "{{ clustd_id }} is not dead: the other machines hear it. Set clustd_state to absent, so that it leaves in order."
    quiet: true
  when: clustd_state == 'dead'

- name: Compare the configuration with the inventory
  when: clustd_self.is_member
  block:
    - name: Refuse to drop or rename a machine
      vars:
        clustd_entries: "{{ clustd_current.cluster.machines | default([]) }}"
        clustd_uris: "{{ clustd_entries | select('string') | list + clustd_entries | select('mapping') | map(attribute='uri') | list }}"
        clustd_ids: "{{ clustd_entries | select('mapping') | selectattr('id', 'defined') | map(attribute='id') | map('string') | list }}"
        clustd_unknown: >-
          {{ clustd_ids | difference(clustd_machines | map(attribute='id') | map('string'))
             + clustd_uris | difference(clustd_machines | map(attribute='entry.uri')) }}
      ansible.builtin.assert:
        that: clustd_unknown | length == 0
        fail_msg: >-
          The cluster has machines that the inventory lacks: {{ clustd_unknown | join(', ') }}. Correct clustd_id or clustd_address.
          To remove a machine, keep it in the inventory for one run, with clustd_state set to absent or dead.
        quiet: true

    - name: Refuse to drop settings that were made by hand
      vars:
        clustd_lost: >-
          {{ clustd_current | difference(['cluster', 'state_dir', 'drivers'] + clustd_settings | list)
             + clustd_current.cluster | difference(['name', 'secret', 'machines'] + clustd_settings.cluster | default({}) | list)
               | map('regex_replace', '^', 'cluster.') | list }}
      ansible.builtin.assert:
        that: clustd_lost | length == 0
        fail_msg: "{{ clustd_file }} has keys that clustd_settings lacks: {{ clustd_lost | join(', ') }}. Copy them there, or delete them from the file."
        quiet: true
      when: not clustd_is_owned

    # While the secret is rotated, some machines have the new one already.
    - name: Refuse to merge two clusters
      vars:
        clustd_secrets: >-
          {{ clustd_members | map(attribute='host') | map('extract', hostvars, ['clustd_current', 'cluster'])
             | selectattr('secret', 'defined') | map(attribute='secret') | unique
             | reject('eq', clustd_settings.cluster.secret | default('')) | list }}
      ansible.builtin.assert:
        that: clustd_secrets | length <= 1
        fail_msg: The machines have different secrets, so they belong to different clusters. Run 'clustd leave' on those that are in the wrong one.
        quiet: true

- name: Show the machines that would join or leave
  ansible.builtin.debug:
    msg: >-
      {{ inventory_hostname }} would {{ 'leave' if clustd_state != 'present' else 'join' if clustd_members or inventory_hostname != clustd_first
        else 'create the cluster' ~ (', which restarts its database once' if '--postgresql' in clustd_init_options else '') }}
  changed_when: true
  when: ansible_check_mode and clustd_self in clustd_joining + clustd_leaving

- name: Warn of an even number of votes
  vars:
    clustd_votes: "{{ clustd_present | rejectattr('entry.role', 'eq', 'standby') | list | length }}"
  ansible.builtin.debug:
    msg: "{{ clustd_votes }} voters and witnesses tolerate no more failures than {{ clustd_votes | int - 1 }}. Add a witness, or make a machine a standby."
  when: clustd_votes | int is even and clustd_self == clustd_present[0]

- name: Skip dead machines from here on
  ansible.builtin.meta: end_host
  when: clustd_state == 'dead'
