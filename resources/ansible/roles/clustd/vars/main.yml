clustd_file: /etc/clustd/config.yml
clustd_cached_deb: /var/cache/clustd/clustd.deb
clustd_marker: "# Ansible owns this file"
clustd_endpoint: "{{ '[%s]' % clustd_address if ':' in clustd_address else clustd_address }}:{{ clustd_port }}"
# Whether the machine had a configuration when the run began.
clustd_is_member: "{{ clustd_file | basename in clustd_found.stdout_lines | default([]) }}"
