# All hosts include this file for each turn. Ansible would otherwise order the turns by host.
- name: Restart {{ clustd_turn }}
  when: inventory_hostname == clustd_turn
  block:
    # The status cannot be OK before the last machine has restarted, so "status --wait" does not apply.
    - name: Wait until the cluster can do without {{ clustd_turn }}
      vars:
        clustd_seen: "{{ clustd_ready.stdout | default('{}', true) | from_json }}"
        # The alarms that do not change the verdict, and those that need not delay a restart.
        clustd_advisory: [clients-not-covered, files-differ, job-skipped, near-miss]
        clustd_harmless: [certificate-outdated, link-slow, restart-required, single-voter, timing-mismatch]
      ansible.builtin.command: clustd status --json --config {{ clustd_file }}
      register: clustd_ready
      changed_when: false
      until: >-
        clustd_ready.rc == 0 and clustd_seen.active and not clustd_seen.paused
        and (clustd_seen.can_lose_if_repaired | default(clustd_seen.can_lose) > 0 or clustd_present | length < 3)
        and clustd_seen.redundancy_gap is not defined
        and clustd_seen.nodes | rejectattr('link', 'in', ['self', 'up']) | list | length == 0
        and clustd_seen.nodes | rejectattr('healthy') | list | length == 0
        and clustd_seen.alarms | rejectattr('code', 'in', clustd_advisory + clustd_harmless) | list | length == 0
      retries: "{{ clustd_wait }}"
      delay: 1

    - name: Restart clustd on {{ clustd_turn }}
      ansible.builtin.systemd:
        name: clustd
        state: restarted
