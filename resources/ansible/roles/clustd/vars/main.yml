clustd_file: /etc/clustd/config.yml
clustd_cached_deb: /var/cache/clustd/clustd.deb
clustd_marker: "# Ansible owns this file"
clustd_endpoint: "{{ '[%s]' % clustd_address if ':' in clustd_address else clustd_address }}:{{ clustd_port }}"
# Whether the machine had a configuration when the run began.
clustd_is_member: "{{ clustd_file | basename in clustd_found.stdout_lines | default([]) }}"
# A shell script that checks the configuration on its standard input. clustd trusts only directories of root, and Ansible's
# temporary directory belongs to the login user, so the script checks a copy beside the real file.
clustd_check_script: >-
  copy=$(mktemp {{ clustd_file | dirname }}/.candidate.XXXXXX) && trap 'rm -f "$copy"' EXIT && cat >"$copy" && clustd check --file-only "$copy"
# With --against, the check refuses a known risk that the new file introduces. An invalid present file must stay replaceable.
clustd_comparison: >-
  $(clustd check --file-only {{ clustd_file }} >/dev/null 2>&1 && echo --against {{ clustd_file }})
