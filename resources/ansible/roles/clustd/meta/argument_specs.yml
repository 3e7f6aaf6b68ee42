# The defaults are in defaults/main.yml.
argument_specs:
  main:
    short_description: Set up, change and upgrade a clustd cluster
    options:
      clustd_group:
        type: str
        description: The inventory group that holds all machines of the cluster.
      clustd_deb:
        type: str
        description: The package, as a path on the control node. If this is empty, clustd must be installed already.
      clustd_allow_downgrade:
        type: bool
        description: Whether to accept a package with a lower version.
      clustd_ignore_redundancy:
        type: bool
        description: Whether a machine may leave although a redundancy check fails.
      clustd_first:
        type: str
        description: The host that runs the service today. The first run needs it.
      clustd_init_options:
        type: str
        description: The options of C(clustd init).
      clustd_join_options:
        type: str
        description: More options of C(clustd join).
      clustd_drivers:
        type: list
        elements: dict
        description: The complete list of drivers. By default, the file keeps the drivers that it has.
      clustd_settings:
        type: dict
        description: All other keys of the configuration, except C(cluster.machines).
      clustd_wait:
        type: int
        description: Seconds to wait for a healthy cluster after each step.
      clustd_state:
        type: str
        choices: [present, absent, dead]
        description: Whether the machine is a member, is to leave, or is permanently lost.
      clustd_role:
        type: str
        choices: ["", voter, witness, standby]
        description: The role of the machine. By default, a member keeps its role, and a new machine is a voter.
      clustd_priority:
        type: int
        description: The priority of the machine in elections. By default, a member keeps its priority.
      clustd_id:
        type: str
        description: The id of the machine in the cluster.
      clustd_address:
        type: str
        description: The address at which the other machines reach this one.
      clustd_port:
        type: int
        description: The port at which the other machines reach this one.
