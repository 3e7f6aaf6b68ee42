- name: Begin the cluster
  ansible.builtin.command: >-
    clustd init --if-needed --yes --json --config {{ clustd_file }}
    --address {{ (clustd_id ~ '=' ~ clustd_endpoint) | quote }} {{ clustd_init_options }}
  register: clustd_begun
  # The output contains join tokens. The next task reports a failure without them.
  no_log: true
  failed_when: false
  changed_when: clustd_begun.rc == 0 and (clustd_begun.stdout | from_json).changed
  when: (clustd_members | length == 0 and inventory_hostname == clustd_first) or 'init' in clustd_self.unfinished

- name: Report a failed init
  ansible.builtin.fail:
    msg: >-
      clustd init ended with {{ clustd_begun.rc }}: {{ clustd_begun.stderr | default(clustd_begun.msg, true) }}
      {{ (clustd_begun.stdout | default('{}', true) | from_json).error | default('') }}
  when: clustd_begun is not skipped and clustd_begun.rc != 0

# ansible-lint renders clustd_inviter without the facts that it needs.
- name: Join the cluster  # noqa: jinja[invalid]
  when: clustd_self in clustd_joining and clustd_begun is skipped
  vars:
    # An interrupted join continues only through the same inviter. A witness has no pg_hba.conf to pass on.
    clustd_inviters: >-
      {{ clustd_members | selectattr('is_running') | rejectattr('unfinished', 'contains', 'join')
         | selectattr('entry.role', 'eq', 'voter') | map(attribute='host') | list }}
    clustd_inviter: "{{ clustd_first if clustd_first in clustd_inviters or clustd_inviters | length == 0 else clustd_inviters[0] }}"
  block:
    - name: Create a join token
      ansible.builtin.command: clustd invite --new --json --config {{ clustd_file }}
      delegate_to: "{{ clustd_inviter | default(inventory_hostname, true) }}"
      register: clustd_invited
      changed_when: true
      no_log: true
      failed_when: false

    - name: Report a failed invitation
      ansible.builtin.fail:
        msg: >-
          clustd invite on {{ clustd_inviter }} ended with {{ clustd_invited.rc }}: {{ clustd_invited.stderr | default(clustd_invited.msg, true) }}
          {{ (clustd_invited.stdout | default('{}', true) | from_json).error | default('') }}
      when: clustd_invited.rc != 0

    - name: Join with the token on standard input
      vars:
        clustd_invitation: "{{ (clustd_invited.stdout | from_json).invitations[0] }}"
      ansible.builtin.command:
        cmd: >-
          clustd join {{ clustd_invitation.at | quote }} --if-needed --yes --json --config {{ clustd_file }}
          --address {{ (clustd_id ~ '=' ~ clustd_endpoint) | quote }}
          {{ '--witness' if clustd_self.entry.role == 'witness' else '' }} {{ clustd_join_options }}
        stdin: "{{ clustd_invitation.token }}"
      register: clustd_joined
      throttle: 1
      no_log: true
      failed_when: false
      changed_when: clustd_joined.rc == 0 and (clustd_joined.stdout | from_json).changed

    - name: Report a failed join
      ansible.builtin.fail:
        msg: >-
          clustd join ended with {{ clustd_joined.rc }}: {{ clustd_joined.stderr | default(clustd_joined.msg, true) }}
          {{ (clustd_joined.stdout | default('{}', true) | from_json).error | default('') }}
      when: clustd_joined.rc != 0
