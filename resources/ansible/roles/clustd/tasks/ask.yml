# clustd_question: the arguments of "clustd host". An earlier release lacks that command, and exits with 2.
- name: Wait for clustd host {{ clustd_question }}
  ansible.builtin.command: clustd host {{ clustd_question }} --config {{ clustd_file }} --wait {{ [clustd_wait | int, 5] | min }}s
  register: clustd_answer
  changed_when: false
  failed_when: clustd_answer.rc not in [0, 2]
  until: clustd_answer is not failed
  retries: "{{ [clustd_wait | int // 5, 1] | max }}"
  delay: 0
