# All hosts include this file for each turn. Ansible would otherwise order the turns by host.
- name: Restart {{ clustd_turn }}
  when: inventory_hostname == clustd_turn
  block:
    - name: Wait until the cluster can do without {{ clustd_turn }}
      ansible.builtin.import_tasks: ask.yml
      vars:
        clustd_question: may-stop --accept-downtime

    - name: Require a release that can answer
      ansible.builtin.fail:
        msg: This role restarts only a clustd that has the command 'clustd host'. Set clustd_deb to upgrade it.
      when: clustd_answer.rc == 2

    - name: Restart clustd on {{ clustd_turn }}
      ansible.builtin.systemd:
        name: clustd
        state: restarted

    - name: Wait for the return of {{ clustd_turn }}
      ansible.builtin.import_tasks: ask.yml
      vars:
        clustd_question: is-back --ignore-maintenance
