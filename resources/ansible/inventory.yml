# An example. roles/clustd/defaults/main.yml lists all variables.
clustd:
  hosts:
    cm-1: {ansible_host: 10.0.0.1}
    cm-2: {ansible_host: 10.0.0.2}
    cm-3: {ansible_host: 10.0.0.3, clustd_role: witness}
  vars:
    clustd_deb: /srv/packages/clustd_0.9.0+20261228120000+debian12_amd64.deb
    clustd_first: cm-1
    # A unit or Compose project that keeps data on its machine, such as Postfix, needs --accept-local-data.
    clustd_init_options: --name web --vip 10.0.0.100/24 --service nginx --everywhere
    clustd_settings:
      http: {bind: "127.0.0.1:3080"}
