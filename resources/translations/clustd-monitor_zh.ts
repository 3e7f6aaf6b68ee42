<?xml version="1.0" encoding="utf-8"?>
<!DOCTYPE TS>
<TS version="2.1" language="zh_CN">
<context>
    <name>ClusterMenus</name>
    <message>
        <source>This is a journal: no cluster is connected</source>
        <translation>这是日志：未连接集群</translation>
    </message>
    <message>
        <source>The cluster is not connected</source>
        <translation>集群未连接</translation>
    </message>
    <message>
        <source>%1 is unreachable</source>
        <translation>%1 不可达</translation>
    </message>
    <message>
        <source>There is no master that could hand over</source>
        <translation>没有可以移交的主机</translation>
    </message>
    <message>
        <source>%1 is master already</source>
        <translation>%1 已是主机</translation>
    </message>
    <message>
        <source>%1 is a witness: it only votes</source>
        <translation>%1 是见证节点：只参与投票</translation>
    </message>
    <message>
        <source>%1 is in maintenance</source>
        <translation>%1 处于维护中</translation>
    </message>
    <message>
        <source>Switch over to %1 …</source>
        <translation>计划切换到 %1 …</translation>
    </message>
    <message>
        <source>End the maintenance of %1 …</source>
        <translation>结束 %1 的维护 …</translation>
    </message>
    <message>
        <source>Maintenance of %1 …</source>
        <translation>维护 %1 …</translation>
    </message>
    <message>
        <source>Show its events</source>
        <translation>显示其事件</translation>
    </message>
    <message>
        <source>Copy the name</source>
        <translation>复制名称</translation>
    </message>
    <message>
        <source>Copy the address</source>
        <translation>复制地址</translation>
    </message>
    <message>
        <source>Select %1</source>
        <translation>选择 %1</translation>
    </message>
    <message>
        <source>Show the events of %1</source>
        <translation>显示 %1 的事件</translation>
    </message>
    <message>
        <source>Copy</source>
        <translation>复制</translation>
    </message>
</context>
<context>
    <name>Story</name>
    <message>
        <source>Failover %1 → %2</source>
        <translation>故障切换 %1 → %2</translation>
    </message>
    <message>
        <source>Switchover %1 → %2</source>
        <translation>计划切换 %1 → %2</translation>
    </message>
    <message>
        <source>%1 became master</source>
        <translation>%1 成为主机</translation>
    </message>
    <message>
        <source>%1 is master again</source>
        <translation>%1 重新成为主机</translation>
    </message>
    <message>
        <source>%1 is no longer master</source>
        <translation>%1 不再是主机</translation>
    </message>
    <message>
        <source>No machine became master</source>
        <translation>没有机器成为主机</translation>
    </message>
    <message>
        <source>%1 is becoming master</source>
        <translation>%1 正在成为主机</translation>
    </message>
    <message>
        <source>%1 became master, but %2 failed on %3</source>
        <translation>%1 成为主机，但 %2 在 %3 上失败</translation>
    </message>
    <message>
        <source>%1 without service</source>
        <translation>服务中断 %1</translation>
    </message>
    <message>
        <source>%1 was lost</source>
        <translation>%1 失联</translation>
    </message>
    <message>
        <source>%1 was unreachable and has returned</source>
        <translation>%1 曾无法访问，现已恢复</translation>
    </message>
    <message>
        <source>clustd was restarted on %1</source>
        <translation>%1 上的 clustd 已重启</translation>
    </message>
    <message>
        <source>there was no master when %1 started</source>
        <translation>%1 启动时没有主机</translation>
    </message>
    <message>
        <source>%1 crashed or lost power</source>
        <translation>%1 崩溃或断电</translation>
    </message>
    <message>
        <source>%1 was cut off from the majority</source>
        <translation>%1 与多数节点断开</translation>
    </message>
    <message>
        <source>the daemon of %1 died</source>
        <translation>%1 的守护进程已终止</translation>
    </message>
    <message>
        <source>%1 was stopped</source>
        <translation>%1 已停止</translation>
    </message>
    <message>
        <source>%1 was stopped (%2)</source>
        <translation>%1 已停止（%2）</translation>
    </message>
    <message>
        <source>%1 failed on %2</source>
        <translation>%1 在 %2 上失败</translation>
    </message>
    <message>
        <source>maintenance of %1</source>
        <translation>%1 维护</translation>
    </message>
    <message>
        <source>asked by %1</source>
        <translation>由 %1 请求</translation>
    </message>
    <message>
        <source>automatic (%1)</source>
        <translation>自动（%1）</translation>
    </message>
    <message>
        <source>%1 did not run for %2</source>
        <translation>%1 停顿了 %2</translation>
    </message>
    <message>
        <source>%1 lost its lease and suspended the service</source>
        <translation>%1 失去租约并挂起了服务</translation>
    </message>
    <message>
        <source>%1 suspended the service for %2 and stayed master</source>
        <translation>%1 挂起服务 %2，仍为主机</translation>
    </message>
    <message>
        <source>%1 became unreachable</source>
        <translation>%1 变为不可达</translation>
    </message>
    <message>
        <source>%1 was unreachable for %2</source>
        <translation>%1 不可达 %2</translation>
    </message>
    <message>
        <source>%1 was stopped, and back after %2</source>
        <translation>%1 已停止，%2 后恢复</translation>
    </message>
    <message>
        <source>clustd was started again</source>
        <translation>clustd 已重新启动</translation>
    </message>
    <message>
        <source>%1 started</source>
        <translation>%1 已启动</translation>
    </message>
    <message>
        <source>%1 started after %2</source>
        <translation>%1 在 %2 后启动</translation>
    </message>
    <message>
        <source>%1 is reachable again</source>
        <translation>%1 恢复可达</translation>
    </message>
    <message>
        <source>%1 is reachable again after %2</source>
        <translation>%1 在 %2 后恢复可达</translation>
    </message>
    <message>
        <source>%1 and %2 lost their connection</source>
        <translation>%1 与 %2 的连接中断</translation>
    </message>
    <message>
        <source>%1 and %2 lost their connection for %3</source>
        <translation>%1 与 %2 的连接中断 %3</translation>
    </message>
    <message>
        <source>%1 and %2 are connected again</source>
        <translation>%1 与 %2 已重新连接</translation>
    </message>
    <message>
        <source>%1 restarted its service %2</source>
        <translation>%1 重启了服务 %2</translation>
    </message>
    <message>
        <source>%1 failed on %2 and works again</source>
        <translation>%1 在 %2 上失败后已恢复</translation>
    </message>
    <message>
        <source>The cluster was paused</source>
        <translation>集群已暂停</translation>
    </message>
    <message>
        <source>The cluster was resumed</source>
        <translation>集群已恢复</translation>
    </message>
    <message>
        <source>Outage on %1</source>
        <translation>%1 上的服务中断</translation>
    </message>
    <message>
        <source>%1 lost contact with %2</source>
        <translation>%1 与 %2 失去联系</translation>
    </message>
</context>
<context>
    <name>clustd::control::ProblemFinder</name>
    <message>
        <source>see &apos;man clustd-alarms&apos;</source>
        <translation>参见 &apos;man clustd-alarms&apos;</translation>
    </message>
    <message>
        <source>the connection to %1 is refused (%2)</source>
        <translation>与 %1 的连接被拒绝（%2）</translation>
    </message>
    <message>
        <source>run &apos;clustd check --peers&apos;</source>
        <translation>运行 &apos;clustd check --peers&apos;</translation>
    </message>
    <message>
        <source>%1 is unreachable</source>
        <translation>%1 不可达</translation>
    </message>
    <message>
        <source>start clustd on %1</source>
        <translation>在 %1 上启动 clustd</translation>
    </message>
    <message>
        <source>check that %1 is running, and check the network path to %2</source>
        <translation>检查 %1 是否在运行，并检查到 %2 的网络路径</translation>
    </message>
    <message>
        <source>%1 and %2 cannot reach each other</source>
        <translation>%1 与 %2 无法互相访问</translation>
    </message>
    <message>
        <source>check the network between them; see &apos;clustd links&apos;</source>
        <translation>检查两者之间的网络；参见 &apos;clustd links&apos;</translation>
    </message>
    <message>
        <source>%1 failed on %2</source>
        <translation>%1 在 %2 上失败</translation>
    </message>
    <message>
        <source>%1 is unhealthy</source>
        <translation>%1 不健康</translation>
    </message>
    <message>
        <source>repair the service on %1; &apos;clustd events&apos; shows how it failed</source>
        <translation>修复 %1 上的服务；&apos;clustd events&apos; 会显示失败详情</translation>
    </message>
    <message>
        <source>%1 is a witness</source>
        <translation>%1 是见证者</translation>
    </message>
    <message>
        <source>%1 is in maintenance</source>
        <translation>%1 正在维护</translation>
    </message>
    <message>
        <source>%1 has missed a change of master</source>
        <translation>%1 错过了一次主机变更</translation>
    </message>
    <message>
        <source>%1 is further behind than max_lag</source>
        <translation>%1 的延迟超过 max_lag</translation>
    </message>
    <message>
        <source>keep all machines running until the check passes; if it keeps failing, repair what it tests</source>
        <translation>检查通过前请保持所有机器运行；若持续失败，请修复被检查的对象</translation>
    </message>
    <message>
        <source>with this many witnesses, a commit needs every voter with data</source>
        <translation>见证节点过多，每次提交都需要所有存有数据的投票者</translation>
    </message>
    <message>
        <source>on the witness %1, run &apos;clustd leave&apos;</source>
        <translation>在见证节点 %1 上运行 &apos;clustd leave&apos;</translation>
    </message>
    <message>
        <source>delete the witness %1 from cluster.machines, and run &apos;clustd apply&apos;</source>
        <translation>从 cluster.machines 中删除见证节点 %1，然后运行 &apos;clustd apply&apos;</translation>
    </message>
    <message>
        <source>commits would wait for a missing replica</source>
        <translation>提交将等待缺失的副本</translation>
    </message>
    <message>
        <source>wait for the replica to catch up, or repair it as its alarm says</source>
        <translation>等待副本追上，或按其告警提示修复</translation>
    </message>
    <message>
        <source>%1 has not finished its preflight checks</source>
        <translation>%1 尚未完成预检</translation>
    </message>
    <message>
        <source>%1 has just started</source>
        <translation>%1 刚刚启动</translation>
    </message>
    <message>
        <source>%1 have just started</source>
        <translation>%1 刚刚启动</translation>
    </message>
    <message>
        <source>wait a moment</source>
        <translation>请稍候</translation>
    </message>
    <message>
        <source>the replica on %1 has stopped, and may withhold the vote that a failover needs</source>
        <translation>%1 上的副本已停止，可能不会投出故障转移所需的一票</translation>
    </message>
    <message>
        <source>repair the replica as its alarm says</source>
        <translation>按照告警的说明修复该副本</translation>
    </message>
    <message>
        <source>%1 is in maintenance, and blocks a failover if it has the newest data</source>
        <translation>%1 正在维护，若其数据最新则会阻止故障转移</translation>
    </message>
    <message>
        <source>wait for the update of %1; if it is no longer running, start it again</source>
        <translation>等待 %1 的更新完成；如果更新已不再运行，请重新启动更新</translation>
    </message>
    <message>
        <source>correct the fault on %1, and run the update again</source>
        <translation>排除 %1 上的故障，然后重新运行更新</translation>
    </message>
    <message>
        <source>if no work is in progress on %1, run &apos;clustd maintenance off --all&apos; there</source>
        <translation>如果 %1 上没有正在进行的工作，请在该机器上运行 &apos;clustd maintenance off --all&apos;</translation>
    </message>
    <message>
        <source>run &apos;clustd maintenance off %1&apos;</source>
        <translation>运行 &apos;clustd maintenance off %1&apos;</translation>
    </message>
    <message>
        <source>the data on %1 have not caught up yet</source>
        <translation>%1 上的数据尚未追上</translation>
    </message>
    <message>
        <source>%1 cannot run the service</source>
        <translation>%1 无法运行服务</translation>
    </message>
    <message>
        <source>start or reconnect %1</source>
        <translation>启动或重新连接 %1</translation>
    </message>
    <message>
        <source>let the replicas catch up: write less, or check their disks and network</source>
        <translation>让副本追上：减少写入，或检查其磁盘和网络</translation>
    </message>
    <message>
        <source>run &apos;clustd maintenance off %1&apos; if that machine is ready for use</source>
        <translation>如果该机器已可使用，请运行 &apos;clustd maintenance off %1&apos;</translation>
    </message>
    <message>
        <source>run &apos;clustd maintenance off %1&apos; and &apos;clustd switchover --to %1&apos; if that machine is ready for use</source>
        <translation>如果该机器已可使用，请运行 &apos;clustd maintenance off %1&apos; 和 &apos;clustd switchover --to %1&apos;</translation>
    </message>
    <message>
        <source>give %1 the role standby, so that it does not vote</source>
        <translation>将 %1 的角色设为 standby，使其不参与投票</translation>
    </message>
    <message>
        <source>wait until %1 has left the cluster</source>
        <translation>等待 %1 离开集群</translation>
    </message>
    <message>
        <source>%1 is not ready yet</source>
        <translation>%1 尚未就绪</translation>
    </message>
    <message>
        <source>no other machine can take over</source>
        <translation>没有其他机器可以接管</translation>
    </message>
    <message>
        <source>add a machine with &apos;clustd invite&apos;</source>
        <translation>用 &apos;clustd invite&apos; 添加一台机器</translation>
    </message>
    <message>
        <source>%1 is not ready on the master</source>
        <translation>%1 在主机上尚未就绪</translation>
    </message>
    <message>
        <source>wait, or read the log of clustd on %1</source>
        <translation>请等待，或查看 %1 上 clustd 的日志</translation>
    </message>
    <message>
        <source>a failover needs three voters</source>
        <translation>故障转移需要三个投票者</translation>
    </message>
    <message>
        <source>a voter does not answer</source>
        <translation>一个投票者没有响应</translation>
    </message>
    <message>
        <source>waiting for %1</source>
        <translation>正在等待 %1</translation>
    </message>
    <message>
        <source>%1 has suspended the service</source>
        <translation>%1 已挂起服务</translation>
    </message>
    <message>
        <source>restore the network; the service resumes when a majority of the voters answers</source>
        <translation>恢复网络；多数投票者响应后服务即恢复</translation>
    </message>
    <message>
        <source>no machine takes over while the cluster is paused</source>
        <translation>集群暂停期间没有机器接管</translation>
    </message>
    <message>
        <source>run &apos;clustd resume&apos;</source>
        <translation>运行 &apos;clustd resume&apos;</translation>
    </message>
    <message>
        <source>the cluster is paused, so nothing is started or moved</source>
        <translation>集群已暂停，不会启动或迁移任何服务</translation>
    </message>
    <message>
        <source>etcd does not answer</source>
        <translation>etcd 没有响应</translation>
    </message>
    <message>
        <source>run &apos;clustd doctor&apos; on %1, which shows whether etcd is unreachable, has no quorum or is full</source>
        <translation>在 %1 上运行 &apos;clustd doctor&apos;，查看 etcd 是无法访问、缺少法定多数还是已满</translation>
    </message>
    <message>
        <source>restore or reconnect the other voters</source>
        <translation>恢复或重新连接其他投票者</translation>
    </message>
    <message>
        <source>restore or reconnect at least %1 of: %2</source>
        <translation>恢复或重新连接以下机器中的至少 %1 台：%2</translation>
    </message>
    <message>
        <source>%1 of %2 voters reachable, %3 is needed</source>
        <translation>%2 个投票者中 %1 个可达，需要 %3 个</translation>
    </message>
    <message>
        <source>%1 of %2 voters reachable, %3 are needed</source>
        <translation>%2 个投票者中 %1 个可达，需要 %3 个</translation>
    </message>
    <message>
        <source>%1; if they are permanently lost, see &apos;Recover from lost quorum&apos; in /usr/share/doc/clustd/TROUBLESHOOTING.md</source>
        <translation>%1；若它们已永久丢失，参见 /usr/share/doc/clustd/TROUBLESHOOTING.md 中的 &apos;Recover from lost quorum&apos;</translation>
    </message>
    <message>
        <source>no machine can take over (%1)</source>
        <translation>没有机器可以接管（%1）</translation>
    </message>
    <message>
        <source>no machine has won an election</source>
        <translation>没有机器赢得选举</translation>
    </message>
    <message>
        <source>a new master is being elected</source>
        <translation>正在选举新的主机</translation>
    </message>
    <message>
        <source>run &apos;clustd explain&apos; on each machine to see why it does not take over</source>
        <translation>在每台机器上运行 &apos;clustd explain&apos;，查看其不接管的原因</translation>
    </message>
    <message>
        <source>the service failed on %1</source>
        <translation>服务在 %1 上失败</translation>
    </message>
    <message>
        <source>stopping on %1</source>
        <translation>正在 %1 上停止</translation>
    </message>
    <message>
        <source>starting on %1</source>
        <translation>正在 %1 上启动</translation>
    </message>
    <message>
        <source>if this lasts, run &apos;clustd explain&apos; on %1</source>
        <translation>如果此状态持续，请在 %1 上运行 &apos;clustd explain&apos;</translation>
    </message>
    <message>
        <source>start %1</source>
        <translation>启动 %1</translation>
    </message>
    <message>
        <source>after a clean shutdown, %1 is waiting up to 2 minutes for %2, which may have newer data</source>
        <translation>正常关机后，%1 最多等待 %2 两分钟，因为后者可能有更新的数据</translation>
    </message>
    <message>
        <source>%1; to give up those data now, run &apos;clustd switchover --to %2 --accept-loss&apos;</source>
        <translation>%1；如要立即放弃这些数据，请运行 &apos;clustd switchover --to %2 --accept-loss&apos;</translation>
    </message>
    <message>
        <source>commits on %1 are blocked, because too few replicas confirm them</source>
        <translation>%1 上的提交被阻塞，因为确认提交的副本太少</translation>
    </message>
    <message>
        <source>check that the replicas are running, and that they can reach the database&apos;s port on %1</source>
        <translation>检查副本是否在运行，以及能否访问 %1 上的数据库端口</translation>
    </message>
    <message>
        <source>%1 has another etcd, prefix or cluster name than before</source>
        <translation>%1 的 etcd、前缀或集群名称与之前不同</translation>
    </message>
    <message>
        <source>undo the change, or make sure that no machine runs clustd with the previous settings and run &apos;clustd adopt&apos; on %1</source>
        <translation>撤销更改，或确认没有机器仍以旧设置运行 clustd，然后在 %1 上运行 &apos;clustd adopt&apos;</translation>
    </message>
    <message>
        <source>%1 cannot write to etcd</source>
        <translation>%1 无法写入 etcd</translation>
    </message>
    <message>
        <source>repair etcd as the alarm etcd-unreachable says</source>
        <translation>按照告警 etcd-unreachable 的说明修复 etcd</translation>
    </message>
    <message>
        <source>the driver %1 has not pointed clients to %2</source>
        <translation>驱动 %1 尚未将客户端指向 %2</translation>
    </message>
    <message>
        <source>restore the access of %1 to the provider, or move the service with &apos;clustd switchover&apos;</source>
        <translation>恢复 %1 对服务商的访问，或使用 &apos;clustd switchover&apos; 迁移服务</translation>
    </message>
    <message>
        <source>the previous version of clustd still manages the service on %1</source>
        <translation>%1 上的服务仍由旧版本的 clustd 管理</translation>
    </message>
    <message>
        <source>run &apos;clustd switchover&apos; when convenient; %1 completes its upgrade a minute later</source>
        <translation>请在方便时运行 &apos;clustd switchover&apos;；%1 将在一分钟后完成升级</translation>
    </message>
    <message>
        <source>the virtual IP %1 on %2 no longer answers</source>
        <translation>%2 上的虚拟 IP %1 不再响应</translation>
    </message>
    <message>
        <source>check the firewall of %1 and its link to the clients&apos; network. If clients can still connect, set &apos;ports&apos; in the vip driver</source>
        <translation>检查 %1 的防火墙及其与客户端网络的连接。如果客户端仍能连接，请在 vip 驱动中设置 &apos;ports&apos;</translation>
    </message>
    <message>
        <source>check the firewall of %1 and its link to the clients&apos; network, or move the service with &apos;clustd switchover&apos;. If clients can still connect, set &apos;ports&apos; in the vip driver</source>
        <translation>检查 %1 的防火墙及其与客户端网络的连接，或用 &apos;clustd switchover&apos; 迁移服务。如果客户端仍能连接，请在 vip 驱动中设置 &apos;ports&apos;</translation>
    </message>
    <message>
        <source>the last start of %1 failed on %2</source>
        <translation>%1 在 %2 上的最近一次启动失败</translation>
    </message>
    <message>
        <source>%1 cannot tell whether the others have a master: %2</source>
        <translation>%1 无法判断其他机器是否有主机：%2</translation>
    </message>
    <message>
        <source>start clustd on %1; if these machines are permanently lost, run &apos;clustd adopt&apos; on %2</source>
        <translation>在 %1 上启动 clustd；如果这些机器已永久丢失，请在 %2 上运行 &apos;clustd adopt&apos;</translation>
    </message>
    <message>
        <source>%1. The service may still run there. Only if they are permanently lost, see &apos;Recover from lost quorum&apos; in /usr/share/doc/clustd/TROUBLESHOOTING.md</source>
        <translation>%1。服务可能仍在那里运行。仅当它们已永久丢失时，才参阅 /usr/share/doc/clustd/TROUBLESHOOTING.md 中的 &apos;Recover from lost quorum&apos;</translation>
    </message>
    <message>
        <source> or </source>
        <translation> 或 </translation>
    </message>
    <message>
        <source>start or reconnect %1; if the newest data are lost, choose the machine with the best remaining data: run %2</source>
        <translation>启动或重新连接 %1；如果最新数据已丢失，请选择剩余数据最完整的机器：运行 %2</translation>
    </message>
    <message>
        <source>if no database is still starting, choose the machine with the newest data: run %1. Writes that it lacks are lost</source>
        <translation>如果没有数据库仍在启动，请选择数据最新的机器：运行 %1。它缺少的写入将会丢失</translation>
    </message>
    <message>
        <source>%1 has stopped serving on %2, and the cluster is paused</source>
        <translation>%1 已在 %2 上停止服务，且集群已暂停</translation>
    </message>
    <message>
        <source>when the work on %1 is done, run &apos;clustd resume&apos; to start the service again</source>
        <translation>%1 上的工作完成后，运行 &apos;clustd resume&apos; 以重新启动服务</translation>
    </message>
    <message>
        <source>repair the service on %1, then run &apos;clustd reset-failed %2&apos;; &apos;clustd events&apos; shows how it failed</source>
        <translation>修复 %1 上的服务，然后运行 &apos;clustd reset-failed %2&apos;；&apos;clustd events&apos; 会显示失败详情</translation>
    </message>
    <message>
        <source>the same version</source>
        <translation>相同的版本</translation>
    </message>
    <message>
        <source>the master&apos;s version %1</source>
        <translation>主机的版本 %1</translation>
    </message>
    <message>
        <source>%1 on %2</source>
        <translation>%2 上为 %1</translation>
    </message>
    <message>
        <source>the databases have different major versions: %1</source>
        <translation>各数据库的主版本不同：%1</translation>
    </message>
    <message>
        <source>name %1 in each machine&apos;s configuration. During an upgrade, first read &apos;Upgrade to a new major version&apos; in /usr/share/doc/clustd/POSTGRESQL.md</source>
        <translation>在每台机器的配置中指定%1。升级期间，请先阅读 /usr/share/doc/clustd/POSTGRESQL.md 中的 &apos;Upgrade to a new major version&apos;</translation>
    </message>
    <message>
        <source>the database on %1 lacks commits that were made after it was copied or upgraded</source>
        <translation>%1 上的数据库缺少其复制或升级之后的提交</translation>
    </message>
    <message>
        <source>commits have only one copy, on %1</source>
        <translation>提交只有一份副本，位于 %1</translation>
    </message>
    <message>
        <source>the configuration of this new cluster makes no choice about a known risk</source>
        <translation>此新集群的配置未对一项已知风险作出选择</translation>
    </message>
    <message>
        <source>add the line that &apos;clustd check&apos; names on every machine, and restart clustd</source>
        <translation>在每台机器上添加 &apos;clustd check&apos; 给出的那一行，然后重启 clustd</translation>
    </message>
    <message>
        <source>to keep those commits, name the data directory of the last master on each machine again, restart clustd, and follow the status, which then names the machine that has them. To lose them, run %1</source>
        <translation>若要保留这些提交，请在每台机器上重新指定上一个主机所用的数据目录，重启 clustd，再按状态的提示操作；状态会指出拥有这些提交的机器。若要丢弃它们，请运行 %1</translation>
    </message>
    <message>
        <source>no machine reports a database with content; check that the configuration names the right data directory</source>
        <translation>没有机器报告含有内容的数据库；请检查配置是否指定了正确的数据目录</translation>
    </message>
    <message>
        <source>the check %1 has never passed on %2</source>
        <translation>检查 %1 在 %2 上从未通过</translation>
    </message>
    <message>
        <source>set up the service on %1. If it already runs, &apos;clustd driver test %2 check&apos; there shows why the check fails</source>
        <translation>请在 %1 上设置该服务。如果服务已在运行，在该机器上执行 &apos;clustd driver test %2 check&apos; 可查看检查失败的原因</translation>
    </message>
    <message>
        <source>the redundancy check %1 has never passed on %2</source>
        <translation>冗余检查 %1 在 %2 上从未通过</translation>
    </message>
    <message>
        <source>keep all machines running until the service on %1 is set up</source>
        <translation>在 %1 上的服务设置完成之前，请保持所有机器运行</translation>
    </message>
    <message>
        <source>Only %1 has received the latest commits, because it was allowed to commit alone</source>
        <translation>只有 %1 收到了最新的提交，因为它被允许单独提交</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ActionDialog</name>
    <message>
        <source>the next candidate</source>
        <translation>按顺序的下一台</translation>
    </message>
    <message>
        <source>%1 (in maintenance: end it)</source>
        <translation>%1（维护中：结束维护）</translation>
    </message>
    <message>
        <source>&amp;To</source>
        <translation>目标(&amp;T)</translation>
    </message>
    <message>
        <source>&amp;Machine</source>
        <translation>机器(&amp;M)</translation>
    </message>
    <message>
        <source>30 minutes</source>
        <translation>30 分钟</translation>
    </message>
    <message>
        <source>1 hour</source>
        <translation>1 小时</translation>
    </message>
    <message>
        <source>2 hours</source>
        <translation>2 小时</translation>
    </message>
    <message>
        <source>8 hours</source>
        <translation>8 小时</translation>
    </message>
    <message>
        <source>1 day</source>
        <translation>1 天</translation>
    </message>
    <message>
        <source>until ended manually</source>
        <translation>直到有人结束</translation>
    </message>
    <message>
        <source>&amp;For</source>
        <translation>时长(&amp;F)</translation>
    </message>
    <message>
        <source>kernel update</source>
        <translation>内核更新</translation>
    </message>
    <message>
        <source>&amp;Reason</source>
        <translation>原因(&amp;R)</translation>
    </message>
    <message>
        <source>What will happen</source>
        <translation>将会发生什么</translation>
    </message>
    <message>
        <source>Switch over %1</source>
        <translation>计划切换 %1</translation>
    </message>
    <message>
        <source>Switch over</source>
        <translation>计划切换</translation>
    </message>
    <message>
        <source>Maintenance in %1</source>
        <translation>%1 中的维护</translation>
    </message>
    <message>
        <source>Begin maintenance</source>
        <translation>开始维护</translation>
    </message>
    <message>
        <source>Pause %1</source>
        <translation>暂停 %1</translation>
    </message>
    <message>
        <source>Pause</source>
        <translation>暂停</translation>
    </message>
    <message>
        <source>Resume %1</source>
        <translation>恢复 %1</translation>
    </message>
    <message>
        <source>Resume</source>
        <translation>恢复</translation>
    </message>
    <message>
        <source>Asking what will happen …</source>
        <translation>正在询问将会发生什么 …</translation>
    </message>
    <message>
        <source>Not possible: %1</source>
        <translation>无法执行：%1</translation>
    </message>
    <message>
        <source>The services stop on %1 and start on %2. They are unavailable for a moment in between.</source>
        <translation>服务将在 %1 上停止，并在 %2 上启动。其间服务会短暂不可用。</translation>
    </message>
    <message>
        <source>End maintenance</source>
        <translation>结束维护</translation>
    </message>
    <message>
        <source>%1 can become master again. Nothing moves now.</source>
        <translation>%1 可以再次成为主机。现在不会有任何切换。</translation>
    </message>
    <message>
        <source>%1 will not become master. %2 stays master, with one machine less to take over.</source>
        <translation>%1 不会成为主机。主机仍为：%2；可供接替的机器少一台。</translation>
    </message>
    <message>
        <source>Nobody</source>
        <translation>无</translation>
    </message>
    <message>
        <source>Not possible: %1 is master and no other machine can take over: %2</source>
        <translation>无法执行：%1 是主机，且没有机器可以接替：%2</translation>
    </message>
    <message>
        <source>%1 is master now: the services stop there and start on %2. Then %1 will not become master until the maintenance ends.</source>
        <translation>%1 现在是主机：服务将在其上停止，并在 %2 上启动。此后直到维护结束，%1 不会成为主机。</translation>
    </message>
    <message>
        <source>There is no automatic failover any more: if %1 fails, no machine takes over until the cluster is resumed. Manual switchovers still work.</source>
        <translation>不再自动切换：%1 发生故障时，在有人恢复之前不会有机器接替。手动的计划切换仍然有效。</translation>
    </message>
    <message>
        <source>the master</source>
        <translation>主机</translation>
    </message>
    <message>
        <source>Automatic actions are on again; if there is no master now, one will be elected.</source>
        <translation>集群重新自动运作；如果现在没有主机，将选举一台。</translation>
    </message>
    <message>
        <source>%1 has taken over from %2</source>
        <translation>%1 取代 %2 成为主机</translation>
    </message>
    <message>
        <source>%1 is in maintenance</source>
        <translation>%1 处于维护中</translation>
    </message>
    <message>
        <source>the maintenance of %1 has ended</source>
        <translation>%1 的维护已结束</translation>
    </message>
    <message>
        <source>the cluster is paused</source>
        <translation>集群已暂停</translation>
    </message>
    <message>
        <source>automatic actions are on again</source>
        <translation>集群重新自动运作</translation>
    </message>
    <message>
        <source>Working …</source>
        <translation>正在执行 …</translation>
    </message>
    <message>
        <source>Refused: %1</source>
        <translation>已被拒绝：%1</translation>
    </message>
    <message>
        <source>The cluster&apos;s state has changed. %1</source>
        <translation>情况已经改变。%1</translation>
    </message>
    <message>
        <source>Not possible: %1, so any machine may hold the only good copy of some data. Try again when the check passes.</source>
        <translation>无法执行：%1，因此任何机器都可能持有某些数据的唯一完好副本。请在检查通过后重试。</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::AdminDialog</name>
    <message>
        <source>Allow actions on %1</source>
        <translation>允许对 %1 执行操作</translation>
    </message>
    <message>
        <source>Actions need an admin&apos;s token (clustd token admin NAME). It is used until you lock actions again or close the monitor, and is not stored.</source>
        <translation>操作需要管理员令牌（clustd token admin NAME）。令牌在重新锁定或关闭监视器之前有效，不会保存在任何地方。</translation>
    </message>
    <message>
        <source>Allow</source>
        <translation>允许</translation>
    </message>
    <message>
        <source>this is not an admin&apos;s token; create one with: clustd token admin NAME</source>
        <translation>这不是管理员令牌；创建方法：clustd token admin NAME</translation>
    </message>
    <message>
        <source>this token is for the cluster &apos;%1&apos;, not for &apos;%2&apos;</source>
        <translation>此令牌用于集群“%1”，而非“%2”</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::CardCells</name>
    <message>
        <source>last known: %1</source>
        <translation>最后得知：%1</translation>
    </message>
    <message>
        <source>+%1</source>
        <translation>+%1</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ChartWidget</name>
    <message>
        <source>no measurements yet</source>
        <translation>尚无测量数据</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Charts</name>
    <message>
        <source>%1 min</source>
        <translation>%1 分</translation>
    </message>
    <message>
        <source>%1 s</source>
        <translation>%1 秒</translation>
    </message>
    <message>
        <source>%1 ms</source>
        <translation>%1 毫秒</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ChartsView</name>
    <message>
        <source>1 min</source>
        <translation>1 分钟</translation>
    </message>
    <message>
        <source>Show the last minute</source>
        <translation>显示最近一分钟</translation>
    </message>
    <message>
        <source>10 min</source>
        <translation>10 分钟</translation>
    </message>
    <message>
        <source>Show the last ten minutes</source>
        <translation>显示最近十分钟</translation>
    </message>
    <message>
        <source>1 h</source>
        <translation>1 小时</translation>
    </message>
    <message>
        <source>Show the last hour</source>
        <translation>显示最近一小时</translation>
    </message>
    <message>
        <source>All</source>
        <translation>全部</translation>
    </message>
    <message>
        <source>Show everything</source>
        <translation>显示所有已知数据</translation>
    </message>
    <message>
        <source>Back to now</source>
        <translation>回到现在</translation>
    </message>
    <message>
        <source>Show the newest again (End)</source>
        <translation>重新显示最新数据 (End)</translation>
    </message>
    <message>
        <source>Round trip per link</source>
        <translation>各连接的往返时间</translation>
    </message>
    <message>
        <source>Lease margin</source>
        <translation>租约余量</translation>
    </message>
    <message>
        <source>Jitter per link</source>
        <translation>各连接的抖动</translation>
    </message>
    <message>
        <source>Failover downtime</source>
        <translation>故障切换中断时间</translation>
    </message>
    <message numerus="yes">
        <source>%n links, the worst highlighted</source>
        <translation>
            <numerusform>%n 个连接，最差的以彩色显示</numerusform>
        </translation>
    </message>
    <message numerus="yes">
        <source>%n links</source>
        <translation>
            <numerusform>%n 个连接</numerusform>
        </translation>
    </message>
    <message>
        <source>A journal holds no measurements</source>
        <translation>日志不包含测量数据</translation>
    </message>
    <message>
        <source>no measurements yet</source>
        <translation>尚无测量数据</translation>
    </message>
    <message>
        <source>no measurements in this period</source>
        <translation>此时段内无测量数据</translation>
    </message>
    <message>
        <source>now %1, lowest %2</source>
        <translation>当前 %1，最低 %2</translation>
    </message>
    <message>
        <source>full lease %1</source>
        <translation>完整租约 %1</translation>
    </message>
    <message>
        <source>%1 again after %2</source>
        <translation>%1 在 %2 后再次成为主机</translation>
    </message>
    <message>
        <source>%1 → %2 in %3</source>
        <translation>%1 → %2，用时 %3</translation>
    </message>
    <message>
        <source>no change of master known</source>
        <translation>没有已知的主机变更</translation>
    </message>
    <message>
        <source>last %1</source>
        <translation>最近一次 %1</translation>
    </message>
    <message>
        <source>no change of master in this period; the last one, %1 before its end, took %2</source>
        <translation>此时段内没有主机变更；最近一次在时段结束前 %1，用时 %2</translation>
    </message>
    <message>
        <source>no change of master in this period</source>
        <translation>此时段内没有主机变更</translation>
    </message>
    <message>
        <source>limit %1</source>
        <translation>上限 %1</translation>
    </message>
    <message>
        <source>fencing begins here</source>
        <translation>从此处开始强制停止</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ClusterConnection</name>
    <message>
        <source>%1 does not respond; the data shown is old</source>
        <translation>%1 没有响应；显示的内容已过时</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ClusterModel</name>
    <message>
        <source>(not seen yet)</source>
        <translation>（尚未见过）</translation>
    </message>
    <message>
        <source>%1 of %2 started</source>
        <translation>已启动 %1/%2</translation>
    </message>
    <message>
        <source>Machine</source>
        <translation>机器</translation>
    </message>
    <message>
        <source>Address</source>
        <translation>地址</translation>
    </message>
    <message>
        <source>Role</source>
        <translation>角色</translation>
    </message>
    <message>
        <source>State</source>
        <translation>状态</translation>
    </message>
    <message>
        <source>Priority</source>
        <translation>优先级</translation>
    </message>
    <message>
        <source>Health</source>
        <translation>健康状况</translation>
    </message>
    <message>
        <source>Link</source>
        <translation>连接</translation>
    </message>
    <message>
        <source>Term</source>
        <translation>任期</translation>
    </message>
    <message>
        <source>Round trip</source>
        <translation>往返时间</translation>
    </message>
    <message>
        <source>Loss</source>
        <translation>丢包</translation>
    </message>
    <message>
        <source>Version</source>
        <translation>版本</translation>
    </message>
    <message>
        <source>Uptime</source>
        <translation>运行时间</translation>
    </message>
    <message>
        <source>Drivers</source>
        <translation>驱动</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ConnectDialog</name>
    <message>
        <source>Add a cluster</source>
        <translation>添加集群</translation>
    </message>
    <message>
        <source>Enter any machine of the cluster; the others are found through it. An observer&apos;s token is read-only.</source>
        <translation>指定集群中的任意一台机器；其他机器将通过它找到。观察者令牌只能查看，不能做其他操作。</translation>
    </message>
    <message>
        <source>Address</source>
        <translation>地址</translation>
    </message>
    <message>
        <source>Separate several addresses by spaces.</source>
        <translation>多个地址以空格分隔。</translation>
    </message>
    <message>
        <source>&amp;Address</source>
        <translation>地址(&amp;A)</translation>
    </message>
    <message>
        <source>&amp;Keep a typed token in the desktop&apos;s keyring</source>
        <translation>将输入的令牌保存在桌面密钥环中(&amp;K)</translation>
    </message>
    <message>
        <source>Connect</source>
        <translation>连接</translation>
    </message>
    <message>
        <source>Connect to %1</source>
        <translation>连接到 %1</translation>
    </message>
    <message>
        <source>an address is missing; use ws://HOST:PORT</source>
        <translation>缺少地址；格式为 ws://HOST:PORT</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::DesktopNotices</name>
    <message>
        <source>Open the monitor</source>
        <translation>打开监视器</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::DriverCard</name>
    <message>
        <source>%1, unhealthy</source>
        <translation>%1，异常</translation>
    </message>
    <message>
        <source>Driver %1: %2, %3</source>
        <translation>驱动 %1：%2，%3</translation>
    </message>
    <message>
        <source>not ready</source>
        <translation>未就绪</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::EventList</name>
    <message>
        <source>Events</source>
        <translation>事件</translation>
    </message>
    <message>
        <source>Show the cluster as it was then</source>
        <translation>显示集群当时的状态</translation>
    </message>
    <message>
        <source>Why?</source>
        <translation>为什么？</translation>
    </message>
    <message>
        <source>Copy</source>
        <translation>复制</translation>
    </message>
    <message>
        <source>Only events of %1</source>
        <translation>仅 %1 的事件</translation>
    </message>
    <message>
        <source>Default columns</source>
        <translation>默认列</translation>
    </message>
    <message>
        <source>Newest first. Right expands an incident, Enter shows the cluster at that moment, W explains why.</source>
        <translation>最新的在前。右箭头展开一个过程，回车显示当时的集群，W 说明原因。</translation>
    </message>
    <message>
        <source>Go to the newest events</source>
        <translation>转到最新事件</translation>
    </message>
    <message>
        <source>↑ %1 new</source>
        <translation>↑ %1 条新事件</translation>
    </message>
    <message>
        <source>Unfold</source>
        <translation>展开</translation>
    </message>
    <message>
        <source>Fold</source>
        <translation>折叠</translation>
    </message>
    <message>
        <source>Export events …</source>
        <translation>导出事件 …</translation>
    </message>
    <message>
        <source>Only &apos;%1&apos; events</source>
        <translation>仅“%1”事件</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::EventModel</name>
    <message>
        <source>why?</source>
        <translation>为什么？</translation>
    </message>
    <message>
        <source>term %1</source>
        <translation>任期 %1</translation>
    </message>
    <message>
        <source>What led to this event (W)</source>
        <translation>导致此事件的原因 (W)</translation>
    </message>
    <message>
        <source>%1, %2, term %3, %4: %5</source>
        <translation>%1，%2，任期 %3，%4：%5</translation>
    </message>
    <message>
        <source>Why</source>
        <translation>原因</translation>
    </message>
    <message>
        <source>Time</source>
        <translation>时间</translation>
    </message>
    <message>
        <source>Machine</source>
        <translation>机器</translation>
    </message>
    <message>
        <source>Term</source>
        <translation>任期</translation>
    </message>
    <message>
        <source>Event</source>
        <translation>事件</translation>
    </message>
    <message>
        <source>What</source>
        <translation>内容</translation>
    </message>
    <message numerus="yes">
        <source>%n events</source>
        <translation>
            <numerusform>%n 个事件</numerusform>
        </translation>
    </message>
    <message>
        <source>%1, %2, folded: %3</source>
        <translation>%1，%2，已折叠：%3</translation>
    </message>
    <message>
        <source>%1, %2, unfolded: %3</source>
        <translation>%1，%2，已展开：%3</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::HeaderView</name>
    <message>
        <source>Switch over …</source>
        <translation>计划切换 …</translation>
    </message>
    <message>
        <source>Move the master&apos;s role to another machine</source>
        <translation>将主机角色移交给另一台机器</translation>
    </message>
    <message>
        <source>Maintenance …</source>
        <translation>维护 …</translation>
    </message>
    <message>
        <source>Keep a machine from being master for a while</source>
        <translation>使一台机器在一段时间内不担任主机</translation>
    </message>
    <message>
        <source>Resume …</source>
        <translation>恢复 …</translation>
    </message>
    <message>
        <source>Pause …</source>
        <translation>暂停 …</translation>
    </message>
    <message>
        <source>Turn automatic actions on again</source>
        <translation>让集群重新自动运作</translation>
    </message>
    <message>
        <source>Suspend all automatic actions</source>
        <translation>集群不再自动采取任何动作</translation>
    </message>
    <message>
        <source>read-only</source>
        <translation>只读</translation>
    </message>
    <message>
        <source>%1 · read-only</source>
        <translation>%1 · 只读</translation>
    </message>
    <message>
        <source>Actions are allowed with this token. Click to lock them again.</source>
        <translation>使用此令牌可以执行操作。点击可重新锁定。</translation>
    </message>
    <message>
        <source>This monitor is read-only. Click to enter an admin&apos;s token for actions.</source>
        <translation>此监视器仅供查看。点击可提供管理员令牌以执行操作。</translation>
    </message>
    <message>
        <source>term %1</source>
        <translation>任期 %1</translation>
    </message>
    <message>
        <source>for %1</source>
        <translation>已持续 %1</translation>
    </message>
    <message>
        <source>%1 voters, %2 reachable, %3 needed</source>
        <translation>%1 个投票者，%2 个可达，需要 %3 个</translation>
    </message>
    <message>
        <source>failover within %1</source>
        <translation>故障切换在 %1 内完成</translation>
    </message>
    <message>
        <source>last downtime %1</source>
        <translation>最近一次中断 %1</translation>
    </message>
    <message>
        <source>in maintenance: %1</source>
        <translation>维护中：%1</translation>
    </message>
    <message numerus="yes">
        <source>and %n more</source>
        <translation>
            <numerusform>以及另外 %n 项</numerusform>
        </translation>
    </message>
    <message>
        <source>From the journal %1: as it was at %2</source>
        <translation>来自日志 %1：%2 时的状态</translation>
    </message>
    <message>
        <source>Showing the past: as it was at %1</source>
        <translation>显示的是过去：%1 时的状态</translation>
    </message>
    <message>
        <source>Back to live</source>
        <translation>回到实时</translation>
    </message>
    <message>
        <source>Not connected: %1</source>
        <translation>未连接：%1</translation>
    </message>
    <message>
        <source>OUT OF DATE by %1: the state shown may have changed. %2</source>
        <translation>已过时 %1：所显示的内容可能不再属实。%2</translation>
    </message>
    <message>
        <source>Refused: %1</source>
        <translation>被拒绝：%1</translation>
    </message>
    <message>
        <source>Try again</source>
        <translation>重试</translation>
    </message>
    <message>
        <source>show all</source>
        <translation>全文</translation>
    </message>
    <message>
        <source>paused %1</source>
        <translation>已暂停 %1</translation>
    </message>
    <message>
        <source>Change the address …</source>
        <translation>更改地址 …</translation>
    </message>
    <message>
        <source>Enter another token …</source>
        <translation>输入其他令牌 …</translation>
    </message>
    <message>
        <source>etcd answers</source>
        <translation>etcd 有响应</translation>
    </message>
    <message>
        <source>etcd does not answer</source>
        <translation>etcd 没有响应</translation>
    </message>
    <message>
        <source>asking the other machines …</source>
        <translation>正在询问其他机器…</translation>
    </message>
    <message>
        <source>1 voter</source>
        <translation>1 个投票者</translation>
    </message>
    <message>
        <source>check that the machines are running, and check the network or tunnel to them</source>
        <translation>检查机器是否在运行，并检查通往它们的网络或隧道</translation>
    </message>
    <message>
        <source>What to do: %1</source>
        <translation>处理方法：%1</translation>
    </message>
    <message>
        <source>redundancy was not recorded</source>
        <translation>未记录冗余状态</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Headline</name>
    <message>
        <source>%1 was master</source>
        <translation>%1 曾是主机</translation>
    </message>
    <message>
        <source>%1 is master</source>
        <translation>%1 是主机</translation>
    </message>
    <message>
        <source>%1 was master %2 ago</source>
        <translation>%1 在 %2 前是主机</translation>
    </message>
    <message>
        <source>No answer for %1</source>
        <translation>已有 %1 无响应</translation>
    </message>
    <message>
        <source>%1 is master according to %2</source>
        <translation>据 %2 报告，%1 是主机</translation>
    </message>
    <message>
        <source>NO MASTER REACHABLE</source>
        <translation>无可达主机</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::KnownClusters</name>
    <message>
        <source>The desktop&apos;s keyring did not return the token: %1. Enter it again.</source>
        <translation>桌面密钥环未提供令牌：%1。请重新输入。</translation>
    </message>
    <message>
        <source>The token was not saved: %1</source>
        <translation>令牌未保存供下次使用：%1</translation>
    </message>
    <message numerus="yes">
        <source>%n lines were skipped; the first: %1</source>
        <translation>
            <numerusform>已略过 %n 行；第一行：%1</numerusform>
        </translation>
    </message>
    <message>
        <source>Open a journal</source>
        <translation>打开日志</translation>
    </message>
    <message>
        <source>The admin&apos;s token was refused: %1</source>
        <translation>管理员令牌被拒绝：%1</translation>
    </message>
    <message>
        <source>This cluster also runs on %1. Enter its token.</source>
        <translation>它也在 %1 上运行。提供令牌即可监视。</translation>
    </message>
    <message>
        <source>Remove a cluster</source>
        <translation>移除集群</translation>
    </message>
    <message>
        <source>Stop watching %1, and forget its addresses and token? The cluster itself is not affected.</source>
        <translation>停止监视 %1 并删除其地址和令牌？集群本身不受影响。</translation>
    </message>
    <message>
        <source>Remove</source>
        <translation>移除</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::LanesWidget</name>
    <message>
        <source>No events yet</source>
        <translation>尚无事件</translation>
    </message>
    <message>
        <source>No cluster</source>
        <translation>无集群</translation>
    </message>
    <message>
        <source>term %1</source>
        <translation>任期 %1</translation>
    </message>
    <message>
        <source>Timeline</source>
        <translation>时间线</translation>
    </message>
    <message>
        <source>What each machine was doing over time. Plus and minus zoom, the arrow keys move, Ctrl with the arrow keys jumps from event to event, Escape returns to now.</source>
        <translation>各机器随时间的活动。加号和减号缩放，方向键移动，Ctrl 加方向键在事件之间跳转，Esc 返回现在。</translation>
    </message>
    <message numerus="yes">
        <source>%n events</source>
        <translation>
            <numerusform>%n 个事件</numerusform>
        </translation>
    </message>
    <message numerus="yes">
        <source>and %n more</source>
        <translation>
            <numerusform>以及另外 %n 项</numerusform>
        </translation>
    </message>
    <message>
        <source>since %1, for %2</source>
        <translation>自 %1 起，持续 %2</translation>
    </message>
    <message>
        <source>Click or drag to see the cluster as it was</source>
        <translation>点击或拖动以查看集群当时的状态</translation>
    </message>
    <message>
        <source>no service for %1</source>
        <translation>服务中断 %1</translation>
    </message>
    <message>
        <source>no master reachable for %1</source>
        <translation>无可达主机，持续 %1</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::LinkItem</name>
    <message>
        <source>, %1 % lost</source>
        <translation>，丢包 %1 %</translation>
    </message>
    <message>
        <source>suspect: silent for a moment</source>
        <translation>可疑：短暂无声</translation>
    </message>
    <message>
        <source>one way: %1 does not hear %2</source>
        <translation>单向：%1 听不到 %2</translation>
    </message>
    <message>
        <source>down</source>
        <translation>断开</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::LinkModel</name>
    <message>
        <source>%1 has not reported whether it hears %2</source>
        <translation>%1 未报告是否能听到 %2</translation>
    </message>
    <message>
        <source>%1 does not hear %2, but %2 hears %1</source>
        <translation>%1 听不到 %2，但能被对方听到</translation>
    </message>
    <message>
        <source>%1 does not hear %2</source>
        <translation>%1 听不到 %2</translation>
    </message>
    <message>
        <source>%1 hears %2, round trip %3 ms</source>
        <translation>%1 能听到 %2，往返时间 %3 毫秒</translation>
    </message>
    <message>
        <source>%1 hears %2</source>
        <translation>%1 能听到 %2</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Links</name>
    <message>
        <source>one way</source>
        <translation>单向</translation>
    </message>
    <message>
        <source>%1 % lost</source>
        <translation>丢包 %1 %</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::LinksView</name>
    <message>
        <source>Legend</source>
        <translation>图例</translation>
    </message>
    <message>
        <source>heard</source>
        <translation>听到</translation>
    </message>
    <message>
        <source>slow or lossy</source>
        <translation>缓慢或丢包</translation>
    </message>
    <message>
        <source>silent for a moment</source>
        <translation>短暂无声</translation>
    </message>
    <message>
        <source>one way: only the reverse works</source>
        <translation>单向：对方能听到，自己听不到对方</translation>
    </message>
    <message>
        <source>not heard</source>
        <translation>听不到</translation>
    </message>
    <message>
        <source>not reported</source>
        <translation>无人报告</translation>
    </message>
    <message>
        <source>Links: each row hears the columns</source>
        <translation>连接：每一行听各列</translation>
    </message>
    <message>
        <source>No machine has reported its links yet.</source>
        <translation>尚无机器报告它能听到谁。</translation>
    </message>
    <message numerus="yes">
        <source>%n one way</source>
        <translation>
            <numerusform>%n 个单向</numerusform>
        </translation>
    </message>
    <message numerus="yes">
        <source>%n not heard</source>
        <translation>
            <numerusform>%n 个听不到</numerusform>
        </translation>
    </message>
    <message numerus="yes">
        <source>%n slow, lossy or silent for a moment</source>
        <translation>
            <numerusform>%n 个缓慢、丢包或短暂无声</numerusform>
        </translation>
    </message>
    <message>
        <source>Every machine hears every other one</source>
        <translation>所有机器都能互相听到</translation>
    </message>
    <message numerus="yes">
        <source>%n directions are healthy; %1</source>
        <translation>
            <numerusform>%n 个方向正常；%1</numerusform>
        </translation>
    </message>
    <message>
        <source>not heard (%1)</source>
        <translation>听不到（%1）</translation>
    </message>
    <message>
        <source>%1 % lost</source>
        <translation>丢包 %1 %</translation>
    </message>
    <message>
        <source>hears →</source>
        <translation>听到 →</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::MachineItem</name>
    <message>
        <source>maintenance</source>
        <translation>维护</translation>
    </message>
    <message>
        <source>unhealthy</source>
        <translation>异常</translation>
    </message>
    <message>
        <source>a driver is unhealthy</source>
        <translation>有驱动异常</translation>
    </message>
    <message>
        <source>this monitor is connected to it</source>
        <translation>应答本监视器</translation>
    </message>
    <message>
        <source>master</source>
        <translation>主机</translation>
    </message>
    <message>
        <source>master, not active yet</source>
        <translation>主机，尚未活动</translation>
    </message>
    <message>
        <source>this monitor</source>
        <translation>本监视器</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::MachinePane</name>
    <message>
        <source>Machine</source>
        <translation>机器</translation>
    </message>
    <message>
        <source>Select a machine</source>
        <translation>请选择一台机器</translation>
    </message>
    <message>
        <source>state</source>
        <translation>状态</translation>
    </message>
    <message>
        <source>why master</source>
        <translation>为何是主机</translation>
    </message>
    <message>
        <source>role</source>
        <translation>角色</translation>
    </message>
    <message>
        <source>term</source>
        <translation>任期</translation>
    </message>
    <message>
        <source>link</source>
        <translation>连接</translation>
    </message>
    <message>
        <source>detail</source>
        <translation>详情</translation>
    </message>
    <message>
        <source>version</source>
        <translation>版本</translation>
    </message>
    <message>
        <source>RTT to peers</source>
        <translation>到其他机器的 RTT</translation>
    </message>
    <message>
        <source>Lease margin</source>
        <translation>租约余量</translation>
    </message>
    <message>
        <source>Drivers</source>
        <translation>驱动</translation>
    </message>
    <message>
        <source>Last events</source>
        <translation>最近事件</translation>
    </message>
    <message>
        <source>%1, lease %2 s of %3 s</source>
        <translation>%1，租约 %2 秒，共 %3 秒</translation>
    </message>
    <message>
        <source>%1, in maintenance</source>
        <translation>%1，维护中</translation>
    </message>
    <message>
        <source>(not seen yet)</source>
        <translation>（尚未见过）</translation>
    </message>
    <message>
        <source>%1, priority %2</source>
        <translation>%1，优先级 %2</translation>
    </message>
    <message>
        <source>%1, up %2</source>
        <translation>%1，已运行 %2</translation>
    </message>
    <message>
        <source>guard</source>
        <translation>守护者</translation>
    </message>
    <message>
        <source>fencer</source>
        <translation>隔离程序</translation>
    </message>
    <message>
        <source>watchdog</source>
        <translation>看门狗</translation>
    </message>
    <message>
        <source>service manager</source>
        <translation>服务管理器</translation>
    </message>
    <message>
        <source>maintenance</source>
        <translation>维护</translation>
    </message>
    <message>
        <source>fencing</source>
        <translation>强制停止</translation>
    </message>
    <message>
        <source>the guard does not respond</source>
        <translation>守护者没有响应</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Machines</name>
    <message>
        <source>As measured by the machine that the monitor is connected to</source>
        <translation>由应答的机器测得</translation>
    </message>
    <message>
        <source>(not seen yet)</source>
        <translation>（尚未见过）</translation>
    </message>
    <message>
        <source>%1 %</source>
        <translation>%1 %</translation>
    </message>
    <message>
        <source>%1 stopped</source>
        <translation>%1 个已停止</translation>
    </message>
    <message>
        <source>%1 started</source>
        <translation>%1 个已启动</translation>
    </message>
    <message>
        <source>%1 of %2 started</source>
        <translation>已启动 %1/%2</translation>
    </message>
    <message>
        <source>%1, master</source>
        <translation>%1，主机</translation>
    </message>
    <message>
        <source>master</source>
        <translation>主机</translation>
    </message>
    <message>
        <source>%1: not ready</source>
        <translation>%1：未就绪</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::MachinesView</name>
    <message>
        <source>Filter machines</source>
        <translation>筛选机器</translation>
    </message>
    <message>
        <source>Machines</source>
        <translation>机器</translation>
    </message>
    <message>
        <source>Click to sort, drag to move, right-click to choose columns</source>
        <translation>点击排序，拖动移动，右键选择列</translation>
    </message>
    <message>
        <source>%1 of %2 machines</source>
        <translation>%1/%2 台机器</translation>
    </message>
    <message>
        <source>1 machine</source>
        <translation>1 台机器</translation>
    </message>
    <message numerus="yes">
        <source>%n machines</source>
        <translation>
            <numerusform>%n 台机器</numerusform>
        </translation>
    </message>
    <message>
        <source>Fit widths</source>
        <translation>调整列宽</translation>
    </message>
    <message>
        <source>Default columns</source>
        <translation>默认列</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::MainWindow</name>
    <message>
        <source>clustd monitor</source>
        <translation>clustd 监视器</translation>
    </message>
    <message>
        <source>&amp;Topology</source>
        <translation>拓扑(&amp;T)</translation>
    </message>
    <message>
        <source>&amp;Machines</source>
        <translation>机器(&amp;M)</translation>
    </message>
    <message>
        <source>&amp;Cluster</source>
        <translation>集群(&amp;C)</translation>
    </message>
    <message>
        <source>&amp;Add a cluster …</source>
        <translation>添加集群(&amp;A) …</translation>
    </message>
    <message>
        <source>&amp;Open a journal …</source>
        <translation>打开日志(&amp;O) …</translation>
    </message>
    <message>
        <source>Open a journal</source>
        <translation>打开日志</translation>
    </message>
    <message>
        <source>Journals (*.jsonl);;All files (*)</source>
        <translation>日志 (*.jsonl);;所有文件 (*)</translation>
    </message>
    <message>
        <source>&amp;Remove this cluster</source>
        <translation>移除此集群(&amp;R)</translation>
    </message>
    <message>
        <source>&amp;Save a picture …</source>
        <translation>保存图片(&amp;S) …</translation>
    </message>
    <message>
        <source>Save a picture</source>
        <translation>保存图片</translation>
    </message>
    <message>
        <source>Pictures (*.png)</source>
        <translation>图片 (*.png)</translation>
    </message>
    <message>
        <source>%1 could not be written</source>
        <translation>无法写入 %1</translation>
    </message>
    <message>
        <source>&amp;Quit</source>
        <translation>退出(&amp;Q)</translation>
    </message>
    <message>
        <source>&amp;View</source>
        <translation>视图(&amp;V)</translation>
    </message>
    <message>
        <source>&amp;Fit the topology</source>
        <translation>使拓扑适合窗口(&amp;F)</translation>
    </message>
    <message>
        <source>Zoom &amp;in</source>
        <translation>放大(&amp;I)</translation>
    </message>
    <message>
        <source>&amp;Details</source>
        <translation>详情(&amp;D)</translation>
    </message>
    <message>
        <source>Time&amp;line</source>
        <translation>时间线(&amp;N)</translation>
    </message>
    <message>
        <source>&amp;Actions</source>
        <translation>操作(&amp;A)</translation>
    </message>
    <message>
        <source>&amp;Switch over …</source>
        <translation>计划切换(&amp;S) …</translation>
    </message>
    <message>
        <source>&amp;Maintenance …</source>
        <translation>维护(&amp;M) …</translation>
    </message>
    <message>
        <source>&amp;Pause …</source>
        <translation>暂停(&amp;P) …</translation>
    </message>
    <message>
        <source>&amp;Resume …</source>
        <translation>恢复(&amp;R) …</translation>
    </message>
    <message>
        <source>Back to &amp;now</source>
        <translation>回到现在(&amp;B)</translation>
    </message>
    <message>
        <source>&amp;Settings</source>
        <translation>设置(&amp;S)</translation>
    </message>
    <message>
        <source>&amp;Notifications …</source>
        <translation>通知(&amp;N) …</translation>
    </message>
    <message>
        <source>&amp;Help</source>
        <translation>帮助(&amp;E)</translation>
    </message>
    <message>
        <source>&amp;Keys</source>
        <translation>按键(&amp;K)</translation>
    </message>
    <message>
        <source>Keys</source>
        <translation>按键</translation>
    </message>
    <message>
        <source>&amp;About</source>
        <translation>关于(&amp;A)</translation>
    </message>
    <message>
        <source>&lt;p&gt;&lt;b&gt;clustd monitor %1&lt;/b&gt;&lt;/p&gt;&lt;p&gt;Shows clustd clusters live. It connects as an observer and never votes.&lt;/p&gt;&lt;p&gt;MIT licence.&lt;/p&gt;</source>
        <translation>&lt;p&gt;&lt;b&gt;clustd 监视器 %1&lt;/b&gt;&lt;/p&gt;&lt;p&gt;如实显示 clustd 集群的状态。它以观察者身份加入，从不投票。&lt;/p&gt;&lt;p&gt;MIT 许可证。&lt;/p&gt;</translation>
    </message>
    <message>
        <source>connecting to %1 …</source>
        <translation>正在连接到 %1 …</translation>
    </message>
    <message>
        <source>out of date; trying %1</source>
        <translation>已过时；正在尝试 %1</translation>
    </message>
    <message>
        <source>refused by %1</source>
        <translation>被 %1 拒绝</translation>
    </message>
    <message>
        <source>encrypted, as %1</source>
        <translation>已加密，身份 %1</translation>
    </message>
    <message numerus="yes">
        <source>journal %1, %n events</source>
        <translation>
            <numerusform>日志 %1，%n 个事件</numerusform>
        </translation>
    </message>
    <message>
        <source>%1 – clustd monitor</source>
        <translation>%1 – clustd 监视器</translation>
    </message>
    <message>
        <source>Actions need a live connection to a cluster</source>
        <translation>操作需要与集群的实时连接</translation>
    </message>
    <message>
        <source>Done: %1</source>
        <translation>已完成：%1</translation>
    </message>
    <message>
        <source>&amp;Overview</source>
        <translation>概览(&amp;O)</translation>
    </message>
    <message>
        <source>Lin&amp;ks</source>
        <translation>连接(&amp;K)</translation>
    </message>
    <message>
        <source>Cha&amp;rts</source>
        <translation>图表(&amp;R)</translation>
    </message>
    <message>
        <source>Zoom o&amp;ut</source>
        <translation>缩小(&amp;U)</translation>
    </message>
    <message>
        <source>&amp;Clusters</source>
        <translation>集群(&amp;C)</translation>
    </message>
    <message>
        <source>&amp;Change address or token …</source>
        <translation>更改地址或令牌(&amp;C) …</translation>
    </message>
    <message>
        <source>&amp;Export events …</source>
        <translation>导出事件(&amp;E) …</translation>
    </message>
    <message>
        <source>Ctrl+0: all clusters; Enter opens one
Ctrl+1 … Ctrl+4: topology, machines, links, charts
Arrow keys: from machine to machine; in the timeline: pan
+ and -: zoom; F: fit the topology
Home, End: all of the timeline, back to now
Enter: go to the moment of an event; W: why it happened
Right, Left: expand or fold an incident; Ctrl+C: copy rows
Ctrl+F: search; Esc or Ctrl+L: back to now</source>
        <translation>Ctrl+0：所有集群；回车打开一个
Ctrl+1 … Ctrl+4：拓扑、机器、连接、图表
方向键：在机器之间移动；在时间线中：平移
+ 和 -：缩放；F：适应拓扑
Home、End：整个时间线、回到现在
回车：转到事件发生的时刻；W：发生的原因
右、左：展开和折叠一个过程；Ctrl+C：复制行
Ctrl+F：搜索；Esc 或 Ctrl+L：回到现在</translation>
    </message>
    <message>
        <source>&amp;Theme</source>
        <translation>主题(&amp;T)</translation>
    </message>
    <message>
        <source>System default</source>
        <translation>跟随桌面</translation>
    </message>
    <message>
        <source>Light</source>
        <translation>浅色</translation>
    </message>
    <message>
        <source>Dark</source>
        <translation>深色</translation>
    </message>
    <message>
        <source>&amp;Language</source>
        <translation>语言(&amp;L)</translation>
    </message>
    <message>
        <source>The language changes when the monitor is started again</source>
        <translation>重新启动监视器后语言才会更改</translation>
    </message>
    <message>
        <source>live through %1 (%2)</source>
        <translation>实时，经由 %1（%2）</translation>
    </message>
    <message>
        <source>Problems of %1</source>
        <translation>%1 的问题</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Margin</name>
    <message>
        <source>can lose no more machines</source>
        <translation>不能再失去任何机器</translation>
    </message>
    <message>
        <source>can lose 1 more machine</source>
        <translation>还可失去 1 台机器</translation>
    </message>
    <message>
        <source>can lose %1 more machines</source>
        <translation>还可失去 %1 台机器</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::NoticesDialog</name>
    <message>
        <source>Notifications</source>
        <translation>通知</translation>
    </message>
    <message>
        <source>Notify me when</source>
        <translation>在以下情况时于桌面通知</translation>
    </message>
    <message>
        <source>the &amp;master is lost or changes</source>
        <translation>主机丢失或变更(&amp;M)</translation>
    </message>
    <message>
        <source>the &amp;quorum is lost or comes back</source>
        <translation>法定多数丢失或恢复(&amp;Q)</translation>
    </message>
    <message>
        <source>there is an &amp;alarm</source>
        <translation>出现警报(&amp;A)</translation>
    </message>
    <message>
        <source>a &amp;service is unhealthy</source>
        <translation>服务异常(&amp;S)</translation>
    </message>
    <message>
        <source>a &amp;link goes down</source>
        <translation>连接断开(&amp;L)</translation>
    </message>
    <message>
        <source>but &amp;not from</source>
        <translation>但以下时段除外(&amp;N)</translation>
    </message>
    <message>
        <source>Quiet from</source>
        <translation>免打扰开始</translation>
    </message>
    <message>
        <source>Quiet until</source>
        <translation>免打扰结束</translation>
    </message>
    <message>
        <source>to</source>
        <translation>至</translation>
    </message>
    <message>
        <source>a cluster becomes unreac&amp;hable, or reachable again</source>
        <translation>集群失去联系或恢复联系(&amp;H)</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Order</name>
    <message>
        <source>by %1</source>
        <translation>由 %1</translation>
    </message>
    <message>
        <source>%1 left</source>
        <translation>剩余 %1</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Overview</name>
    <message>
        <source>no master</source>
        <translation>无主机</translation>
    </message>
    <message>
        <source>no master since %1</source>
        <translation>自 %1 起无主机</translation>
    </message>
    <message>
        <source>%1 is master</source>
        <translation>%1 是主机</translation>
    </message>
    <message>
        <source>%1 is master since %2</source>
        <translation>%1 自 %2 起是主机</translation>
    </message>
    <message>
        <source>no majority</source>
        <translation>没有多数</translation>
    </message>
    <message>
        <source>%1 of %2 voters reachable</source>
        <translation>%2 个投票者中 %1 个可达</translation>
    </message>
    <message>
        <source>connecting …</source>
        <translation>正在连接 …</translation>
    </message>
    <message>
        <source>Out of date since %1</source>
        <translation>自 %1 起已过时</translation>
    </message>
    <message>
        <source>Refused</source>
        <translation>已被拒绝</translation>
    </message>
    <message>
        <source>waiting for the desktop&apos;s keyring</source>
        <translation>正在等待桌面密钥环</translation>
    </message>
    <message>
        <source>The token is missing</source>
        <translation>缺少令牌</translation>
    </message>
    <message>
        <source>the keyring may ask for a password</source>
        <translation>由它提供令牌；它可能会询问密码</translation>
    </message>
    <message>
        <source>open it to enter the token</source>
        <translation>打开以提供令牌</translation>
    </message>
    <message>
        <source>journal, 1 event</source>
        <translation>日志，1 个事件</translation>
    </message>
    <message>
        <source>journal, %1 events</source>
        <translation>日志，%1 个事件</translation>
    </message>
    <message>
        <source>from %1 to %2</source>
        <translation>从 %1 到 %2</translation>
    </message>
    <message>
        <source>last known: %1</source>
        <translation>最后得知：%1</translation>
    </message>
    <message>
        <source>waiting for the keyring</source>
        <translation>等待密钥环</translation>
    </message>
    <message>
        <source>token missing</source>
        <translation>缺少令牌</translation>
    </message>
    <message>
        <source>refused</source>
        <translation>已被拒绝</translation>
    </message>
    <message>
        <source>out of date</source>
        <translation>已过时</translation>
    </message>
    <message>
        <source>connecting</source>
        <translation>正在连接</translation>
    </message>
    <message>
        <source>Journals</source>
        <translation>日志</translation>
    </message>
    <message>
        <source>No cluster yet</source>
        <translation>尚无集群</translation>
    </message>
    <message>
        <source>no clusters added</source>
        <translation>没有正在监视的集群</translation>
    </message>
    <message>
        <source>a cluster&apos;s state, its master and its history will be shown here</source>
        <translation>此处将显示集群的状态、主机和历史</translation>
    </message>
    <message>
        <source>Waiting for the desktop&apos;s keyring</source>
        <translation>正在等待桌面密钥环</translation>
    </message>
    <message>
        <source>The cluster needs attention now</source>
        <translation>集群需要处理</translation>
    </message>
    <message>
        <source>1 of %1 clusters needs attention now</source>
        <translation>%1 个集群中有 1 个需要处理</translation>
    </message>
    <message>
        <source>%1 of %2 clusters need attention now</source>
        <translation>%2 个集群中有 %1 个需要处理</translation>
    </message>
    <message>
        <source>The cluster has warnings</source>
        <translation>集群需要查看</translation>
    </message>
    <message>
        <source>1 of %1 clusters has warnings</source>
        <translation>%1 个集群中有 1 个需要查看</translation>
    </message>
    <message>
        <source>%1 of %2 clusters have warnings</source>
        <translation>%2 个集群中有 %1 个需要查看</translation>
    </message>
    <message>
        <source>Connecting …</source>
        <translation>正在连接 …</translation>
    </message>
    <message>
        <source>The cluster is unreachable</source>
        <translation>听不到集群</translation>
    </message>
    <message>
        <source>1 of %1 clusters is unreachable</source>
        <translation>%1 个集群中有 1 个听不到</translation>
    </message>
    <message>
        <source>%1 of %2 clusters are unreachable</source>
        <translation>%2 个集群中有 %1 个听不到</translation>
    </message>
    <message>
        <source>The cluster is healthy</source>
        <translation>集群一切正常</translation>
    </message>
    <message>
        <source>All %1 clusters are healthy</source>
        <translation>全部 %1 个集群一切正常</translation>
    </message>
    <message>
        <source>each has a master; nothing to do</source>
        <translation>每个集群都有主机；无需处理</translation>
    </message>
    <message>
        <source>keyring …</source>
        <translation>密钥环 …</translation>
    </message>
    <message>
        <source>1 needs attention now</source>
        <translation>1 个需要处理</translation>
    </message>
    <message>
        <source>%1 need attention now</source>
        <translation>%1 个需要处理</translation>
    </message>
    <message>
        <source>1 with warnings</source>
        <translation>1 个需要查看</translation>
    </message>
    <message>
        <source>%1 with warnings</source>
        <translation>%1 个需要查看</translation>
    </message>
    <message>
        <source>1 unreachable</source>
        <translation>1 个听不到</translation>
    </message>
    <message>
        <source>%1 unreachable</source>
        <translation>%1 个听不到</translation>
    </message>
    <message>
        <source>all healthy</source>
        <translation>一切正常</translation>
    </message>
    <message>
        <source>unreachable</source>
        <translation>听不到</translation>
    </message>
    <message>
        <source>not watched</source>
        <translation>未监视</translation>
    </message>
    <message>
        <source>the other machines may have a master</source>
        <translation>其他机器可能有主机</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::OverviewView</name>
    <message>
        <source>All clusters</source>
        <translation>所有集群</translation>
    </message>
    <message>
        <source>Enter any machine of a cluster to see all of it.</source>
        <translation>指定集群中任意一台机器，即可看到整个集群。</translation>
    </message>
    <message>
        <source>Add a cluster …</source>
        <translation>添加集群 …</translation>
    </message>
    <message>
        <source>Open a journal …</source>
        <translation>打开日志 …</translation>
    </message>
    <message>
        <source>Open %1</source>
        <translation>打开 %1</translation>
    </message>
    <message>
        <source>Remove %1</source>
        <translation>移除 %1</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ServiceWords</name>
    <message>
        <source>virtual IP %1 on %2</source>
        <translation>虚拟 IP %1 位于 %2</translation>
    </message>
    <message>
        <source>virtual IP %1</source>
        <translation>虚拟 IP %1</translation>
    </message>
    <message>
        <source>asynchronous replication</source>
        <translation>异步复制</translation>
    </message>
    <message>
        <source>synchronous replication (not in effect yet)</source>
        <translation>同步复制（尚未生效）</translation>
    </message>
    <message>
        <source>synchronous replication</source>
        <translation>同步复制</translation>
    </message>
    <message>
        <source>primary</source>
        <translation>主库</translation>
    </message>
    <message>
        <source>replica, %1 MB behind</source>
        <translation>副本，落后 %1 MB</translation>
    </message>
    <message>
        <source>replica</source>
        <translation>副本</translation>
    </message>
    <message>
        <source>copying the data: %1 %</source>
        <translation>正在复制数据：%1 %</translation>
    </message>
    <message>
        <source>copying the data</source>
        <translation>正在复制数据</translation>
    </message>
    <message>
        <source>unreachable since %1</source>
        <translation>自 %1 起不可达</translation>
    </message>
    <message>
        <source>unhealthy</source>
        <translation>异常</translation>
    </message>
    <message>
        <source>not serving</source>
        <translation>未提供服务</translation>
    </message>
    <message>
        <source>joining</source>
        <translation>正在加入</translation>
    </message>
    <message>
        <source>lagging</source>
        <translation>滞后</translation>
    </message>
    <message>
        <source>warning</source>
        <translation>警告</translation>
    </message>
    <message>
        <source>healthy</source>
        <translation>健康</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Sidebar</name>
    <message>
        <source>CLUSTERS</source>
        <translation>集群</translation>
    </message>
    <message>
        <source>Clusters</source>
        <translation>集群</translation>
    </message>
    <message>
        <source>Add a cluster …</source>
        <translation>添加集群 …</translation>
    </message>
    <message>
        <source>Remove %1</source>
        <translation>移除 %1</translation>
    </message>
    <message numerus="yes">
        <source>journal, %n events</source>
        <translation>
            <numerusform>日志，%n 个事件</numerusform>
        </translation>
    </message>
    <message>
        <source>connecting …</source>
        <translation>正在连接 …</translation>
    </message>
    <message>
        <source>not connected</source>
        <translation>未连接</translation>
    </message>
    <message>
        <source>refused</source>
        <translation>被拒绝</translation>
    </message>
    <message>
        <source>naive</source>
        <translation>朴素选举</translation>
    </message>
    <message>
        <source>can lose %1</source>
        <translation>可失去 %1 台</translation>
    </message>
    <message>
        <source>Overview</source>
        <translation>概览</translation>
    </message>
    <message>
        <source>Change address or token …</source>
        <translation>更改地址或令牌…</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::SparklineLabel</name>
    <message>
        <source>no measurements yet</source>
        <translation>尚无测量数据</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Theme</name>
    <message>
        <source>starting</source>
        <translation>正在启动</translation>
    </message>
    <message>
        <source>follower</source>
        <translation>跟随者</translation>
    </message>
    <message>
        <source>candidate</source>
        <translation>候选者</translation>
    </message>
    <message>
        <source>promoting</source>
        <translation>正在升为主机</translation>
    </message>
    <message>
        <source>active</source>
        <translation>活动</translation>
    </message>
    <message>
        <source>demoting</source>
        <translation>正在卸任主机</translation>
    </message>
    <message>
        <source>fencing</source>
        <translation>强制停止</translation>
    </message>
    <message>
        <source>suspended</source>
        <translation>已挂起</translation>
    </message>
    <message>
        <source>maintenance</source>
        <translation>维护</translation>
    </message>
    <message>
        <source>unreachable</source>
        <translation>不可达</translation>
    </message>
    <message>
        <source>voter</source>
        <translation>投票者</translation>
    </message>
    <message>
        <source>witness</source>
        <translation>见证者</translation>
    </message>
    <message>
        <source>standby</source>
        <translation>备用</translation>
    </message>
    <message>
        <source>reporting machine</source>
        <translation>由本机应答</translation>
    </message>
    <message>
        <source>up</source>
        <translation>正常</translation>
    </message>
    <message>
        <source>suspect</source>
        <translation>可疑</translation>
    </message>
    <message>
        <source>down</source>
        <translation>断开</translation>
    </message>
    <message>
        <source>refused</source>
        <translation>被拒绝</translation>
    </message>
    <message>
        <source>not seen yet</source>
        <translation>尚无消息</translation>
    </message>
    <message>
        <source>down or unreachable</source>
        <translation>断开或听不到</translation>
    </message>
    <message>
        <source>stopped</source>
        <translation>已停止</translation>
    </message>
    <message>
        <source>started</source>
        <translation>已启动</translation>
    </message>
    <message>
        <source>promoted</source>
        <translation>已提升</translation>
    </message>
    <message>
        <source>stopping</source>
        <translation>正在停止</translation>
    </message>
    <message>
        <source>failed</source>
        <translation>失败</translation>
    </message>
    <message>
        <source>election by quorum</source>
        <translation>按法定多数选举</translation>
    </message>
    <message>
        <source>naive election: split brain is possible</source>
        <translation>朴素选举：可能出现脑裂</translation>
    </message>
    <message>
        <source>%1 ms</source>
        <translation>%1 毫秒</translation>
    </message>
    <message>
        <source>%1 s</source>
        <translation>%1 秒</translation>
    </message>
    <message>
        <source>%1 min %2 s</source>
        <translation>%1 分 %2 秒</translation>
    </message>
    <message>
        <source>%1 h %2 min</source>
        <translation>%1 小时 %2 分</translation>
    </message>
    <message>
        <source>%1 d %2 h</source>
        <translation>%1 天 %2 小时</translation>
    </message>
    <message>
        <source>etcd decides</source>
        <translation>由 etcd 决定</translation>
    </message>
    <message>
        <source>DEGRADED</source>
        <translation>降级运行</translation>
    </message>
    <message>
        <source>PAUSED</source>
        <translation>已暂停</translation>
    </message>
    <message>
        <source>STARTING</source>
        <translation>正在启动</translation>
    </message>
    <message>
        <source>STOPPING</source>
        <translation>正在停止</translation>
    </message>
    <message>
        <source>NOT SERVED</source>
        <translation>服务不可用</translation>
    </message>
    <message>
        <source>NO QUORUM</source>
        <translation>无法定多数</translation>
    </message>
    <message>
        <source>NO MASTER</source>
        <translation>无主机</translation>
    </message>
    <message>
        <source>not served</source>
        <translation>服务不可用</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::TimelineView</name>
    <message>
        <source>Timeline</source>
        <translation>时间线</translation>
    </message>
    <message>
        <source>Visible period</source>
        <translation>显示时段</translation>
    </message>
    <message>
        <source>Length of the visible period</source>
        <translation>显示多长时间</translation>
    </message>
    <message>
        <source>last 10 min</source>
        <translation>最近 10 分钟</translation>
    </message>
    <message>
        <source>last 60 min</source>
        <translation>最近 60 分钟</translation>
    </message>
    <message>
        <source>last 24 h</source>
        <translation>最近 24 小时</translation>
    </message>
    <message>
        <source>last 7 d</source>
        <translation>最近 7 天</translation>
    </message>
    <message>
        <source>all</source>
        <translation>全部</translation>
    </message>
    <message>
        <source>Search events</source>
        <translation>搜索事件</translation>
    </message>
    <message>
        <source>Search machine, event and text (Ctrl+F)</source>
        <translation>机器、事件或其文本中的词 (Ctrl+F)</translation>
    </message>
    <message>
        <source>Which events are shown</source>
        <translation>显示哪些事件</translation>
    </message>
    <message>
        <source>Who is master</source>
        <translation>谁是主机</translation>
    </message>
    <message>
        <source>Links</source>
        <translation>连接</translation>
    </message>
    <message>
        <source>Drivers and services</source>
        <translation>驱动和服务</translation>
    </message>
    <message>
        <source>Operator actions</source>
        <translation>人工请求</translation>
    </message>
    <message>
        <source>Alarms</source>
        <translation>警报</translation>
    </message>
    <message>
        <source>Machine starts and stops</source>
        <translation>机器的启动和结束</translation>
    </message>
    <message>
        <source>Everything</source>
        <translation>无论多小</translation>
    </message>
    <message>
        <source>Informational and above</source>
        <translation>值得了解</translation>
    </message>
    <message>
        <source>Warnings and above</source>
        <translation>警告及更严重</translation>
    </message>
    <message>
        <source>Only service interruptions</source>
        <translation>仅导致服务停止的事件</translation>
    </message>
    <message>
        <source>Only the chosen machine</source>
        <translation>仅所选机器</translation>
    </message>
    <message>
        <source>Only the visible period</source>
        <translation>仅显示时段</translation>
    </message>
    <message>
        <source>Show all</source>
        <translation>全部显示</translation>
    </message>
    <message>
        <source>Filter ▾</source>
        <translation>筛选 ▾</translation>
    </message>
    <message>
        <source>Filter (%1) ▾</source>
        <translation>筛选 (%1) ▾</translation>
    </message>
    <message>
        <source>Filter: all kinds of events are shown</source>
        <translation>筛选：显示所有类型的事件</translation>
    </message>
    <message>
        <source>Filter: some events are hidden</source>
        <translation>筛选：部分事件已隐藏</translation>
    </message>
    <message>
        <source>1 event</source>
        <translation>1 个事件</translation>
    </message>
    <message>
        <source>%1 events</source>
        <translation>%1 个事件</translation>
    </message>
    <message>
        <source>%1 of %2 events</source>
        <translation>%1/%2 个事件</translation>
    </message>
    <message>
        <source>end</source>
        <translation>末尾</translation>
    </message>
    <message>
        <source>live</source>
        <translation>实时</translation>
    </message>
    <message>
        <source>The end of the journal is shown</source>
        <translation>正在显示日志末尾</translation>
    </message>
    <message>
        <source>Go to the end of the journal (Escape)</source>
        <translation>转到日志末尾 (Esc)</translation>
    </message>
    <message>
        <source>Showing live data</source>
        <translation>正在显示并持续更新当前状态</translation>
    </message>
    <message>
        <source>Not connected: showing the last known state</source>
        <translation>未连接：这是最后收到的状态</translation>
    </message>
    <message>
        <source>Return to now (Escape)</source>
        <translation>返回现在 (Esc)</translation>
    </message>
    <message>
        <source>as it was at %1</source>
        <translation>%1 时的状态</translation>
    </message>
    <message>
        <source>Group events into incidents</source>
        <translation>将相关事件合并显示</translation>
    </message>
    <message>
        <source>Export events</source>
        <translation>导出事件</translation>
    </message>
    <message>
        <source>Journals, to be opened again (*.jsonl)</source>
        <translation>可重新打开的日志 (*.jsonl)</translation>
    </message>
    <message>
        <source>Tables (*.csv)</source>
        <translation>表格 (*.csv)</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::TokenFields</name>
    <message>
        <source>Token file</source>
        <translation>令牌文件</translation>
    </message>
    <message>
        <source>Browse …</source>
        <translation>浏览 …</translation>
    </message>
    <message>
        <source>Token &amp;file</source>
        <translation>令牌文件(&amp;F)</translation>
    </message>
    <message>
        <source>Token</source>
        <translation>令牌</translation>
    </message>
    <message>
        <source>or the &amp;token itself</source>
        <translation>或令牌本身(&amp;T)</translation>
    </message>
    <message>
        <source>no token given</source>
        <translation>未提供令牌</translation>
    </message>
    <message>
        <source>created by: clustd token %1 NAME</source>
        <translation>生成方式：clustd token %1 NAME</translation>
    </message>
    <message>
        <source>an admin creates one with: clustd token %1 NAME</source>
        <translation>管理员可用此命令生成：clustd token %1 NAME</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::TopologyView</name>
    <message>
        <source>Topology</source>
        <translation>拓扑</translation>
    </message>
    <message>
        <source>lease %1 s of %2 s</source>
        <translation>租约 %1 秒，共 %2 秒</translation>
    </message>
    <message>
        <source>No cluster</source>
        <translation>无集群</translation>
    </message>
    <message>
        <source>Connecting …</source>
        <translation>正在连接 …</translation>
    </message>
    <message>
        <source>No data for this moment</source>
        <translation>对此时刻一无所知</translation>
    </message>
    <message numerus="yes">
        <source>%n healthy or less urgent links are hidden; select a machine to see its own</source>
        <translation>
            <numerusform>有 %n 个健康或不太紧急的连接未绘出；选择一台机器可查看其连接</numerusform>
        </translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Tray</name>
    <message>
        <source>Open the monitor</source>
        <translation>打开监视器</translation>
    </message>
    <message>
        <source>Quit</source>
        <translation>退出</translation>
    </message>
    <message>
        <source>clustd monitor</source>
        <translation>clustd 监视器</translation>
    </message>
    <message>
        <source>%1: %2 is master</source>
        <translation>%1：%2 是主机</translation>
    </message>
    <message>
        <source>%1: the master is lost</source>
        <translation>%1：主机丢失</translation>
    </message>
    <message>
        <source>%1: %2 lost the quorum</source>
        <translation>%1：%2 失去法定多数</translation>
    </message>
    <message>
        <source>%1: %2 has a quorum again</source>
        <translation>%1：%2 恢复法定多数</translation>
    </message>
    <message>
        <source>%1: alarm on %2</source>
        <translation>%1：%2 上有警报</translation>
    </message>
    <message>
        <source>%1: %2 is unhealthy</source>
        <translation>%1：%2 异常</translation>
    </message>
    <message>
        <source>%1: a link of %2 is down</source>
        <translation>%1：%2 的一个连接已断开</translation>
    </message>
    <message>
        <source>%1: reachable again</source>
        <translation>%1：已恢复联系</translation>
    </message>
    <message>
        <source>%1 responds again after %2.</source>
        <translation>%1 在沉默 %2 后恢复应答。</translation>
    </message>
    <message>
        <source>%1: unreachable</source>
        <translation>%1：已失去联系</translation>
    </message>
    <message>
        <source>No machine has responded for %1: the monitor shows old data. %2</source>
        <translation>%1 内没有机器应答：所显示的内容已过时。%2</translation>
    </message>
    <message>
        <source>%1 no longer hears %2</source>
        <translation>%1 已收不到 %2 的消息</translation>
    </message>
    <message>
        <source>The monitor keeps running in the tray. Use its icon&apos;s menu to quit.</source>
        <translation>它将在托盘中继续监视。可在图标菜单中退出。</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::WhyPane</name>
    <message>
        <source>Close (Escape)</source>
        <translation>关闭 (Escape)</translation>
    </message>
    <message>
        <source>Close</source>
        <translation>关闭</translation>
    </message>
    <message>
        <source>Why it happened</source>
        <translation>发生的原因</translation>
    </message>
    <message>
        <source>This is the first known cause.</source>
        <translation>这是已知的最初原因。</translation>
    </message>
    <message>
        <source>This is the first cause: %1 asked for it.</source>
        <translation>这是最初原因：由 %1 请求。</translation>
    </message>
    <message>
        <source>This is the first known cause. %1 may know more: check its power and network, and &apos;journalctl -u clustd&apos; there.</source>
        <translation>这是已知的最初原因。%1 可能有更多信息：请检查其电源和网络，以及那里的“journalctl -u clustd”。</translation>
    </message>
    <message>
        <source>This is the first known cause. The log of the service on %1 may tell more.</source>
        <translation>这是已知的最初原因。%1 上的服务日志可能有更多信息。</translation>
    </message>
    <message>
        <source>because of %1</source>
        <translation>因为 %1</translation>
    </message>
    <message>
        <source>Why: %1</source>
        <translation>原因：%1</translation>
    </message>
</context>
</TS>
