# Variables of the cluster. They must be the same for all of its machines.

# The inventory group that holds all machines of the cluster.
clustd_group: clustd
# The package, as a path on the control node. If this is empty, clustd must be installed already.
clustd_deb: ""
clustd_allow_downgrade: false
# Lets a machine leave although a redundancy check fails.
clustd_ignore_redundancy: false
# The machine that runs the service today, and the options of "clustd init" there.
# Both take effect only while there is no cluster.
clustd_first: ""
clustd_init_options: ""
# More options of "clustd join", such as --replace-data. This one may differ between machines.
clustd_join_options: ""
# The complete list "drivers" of the configuration. With null, the file keeps the drivers that it has.
clustd_drivers: null
# All other keys of the configuration, except cluster.machines.
clustd_settings: {}
# Seconds to wait for a healthy cluster after each step. A base backup must fit into this time.
clustd_wait: 300

# Variables of one machine.

# present: a member. absent: the machine leaves. dead: it is permanently lost, and is not contacted.
clustd_state: present
# voter, witness or standby. If this is empty, a member keeps its role, and a new machine is a voter.
clustd_role: ""
# With null, a member keeps its priority.
clustd_priority: null
clustd_id: "{{ inventory_hostname }}"
# The address at which the other machines reach this one.
clustd_address: "{{ ansible_host | default(inventory_hostname) }}"
clustd_port: 3001
