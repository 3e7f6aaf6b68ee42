<?xml version="1.0" encoding="utf-8"?>
<!DOCTYPE TS>
<TS version="2.1" language="de_DE">
<context>
    <name>ClusterMenus</name>
    <message>
        <source>This is a journal: no cluster is connected</source>
        <translation>Dies ist ein Journal: Es ist kein Cluster verbunden</translation>
    </message>
    <message>
        <source>The cluster is not connected</source>
        <translation>Der Cluster ist nicht verbunden</translation>
    </message>
    <message>
        <source>%1 is unreachable</source>
        <translation>%1 ist nicht erreichbar</translation>
    </message>
    <message>
        <source>There is no master that could hand over</source>
        <translation>Es gibt keinen Master, der übergeben könnte</translation>
    </message>
    <message>
        <source>%1 is master already</source>
        <translation>%1 ist bereits Master</translation>
    </message>
    <message>
        <source>%1 is a witness: it only votes</source>
        <translation>%1 ist ein Zeuge: Er stimmt nur ab</translation>
    </message>
    <message>
        <source>%1 is in maintenance</source>
        <translation>%1 ist in Wartung</translation>
    </message>
    <message>
        <source>Switch over to %1 …</source>
        <translation>Auf %1 umschalten …</translation>
    </message>
    <message>
        <source>End the maintenance of %1 …</source>
        <translation>Wartung von %1 beenden …</translation>
    </message>
    <message>
        <source>Maintenance of %1 …</source>
        <translation>Wartung von %1 …</translation>
    </message>
    <message>
        <source>Show its events</source>
        <translation>Ereignisse anzeigen</translation>
    </message>
    <message>
        <source>Copy the name</source>
        <translation>Namen kopieren</translation>
    </message>
    <message>
        <source>Copy the address</source>
        <translation>Adresse kopieren</translation>
    </message>
    <message>
        <source>Select %1</source>
        <translation>%1 auswählen</translation>
    </message>
    <message>
        <source>Show the events of %1</source>
        <translation>Ereignisse von %1 anzeigen</translation>
    </message>
    <message>
        <source>Copy</source>
        <translation>Kopieren</translation>
    </message>
</context>
<context>
    <name>Story</name>
    <message>
        <source>Failover %1 → %2</source>
        <translation>Failover %1 → %2</translation>
    </message>
    <message>
        <source>Switchover %1 → %2</source>
        <translation>Umschaltung %1 → %2</translation>
    </message>
    <message>
        <source>%1 became master</source>
        <translation>%1 wurde Master</translation>
    </message>
    <message>
        <source>%1 is master again</source>
        <translation>%1 ist wieder Master</translation>
    </message>
    <message>
        <source>%1 is no longer master</source>
        <translation>%1 ist nicht mehr Master</translation>
    </message>
    <message>
        <source>No machine became master</source>
        <translation>Keine Maschine wurde Master</translation>
    </message>
    <message>
        <source>%1 is becoming master</source>
        <translation>%1 wird Master</translation>
    </message>
    <message>
        <source>%1 became master, but %2 failed on %3</source>
        <translation>%1 wurde Master, aber %2 ist auf %3 ausgefallen</translation>
    </message>
    <message>
        <source>%1 without service</source>
        <translation>%1 ohne Dienst</translation>
    </message>
    <message>
        <source>%1 was lost</source>
        <translation>%1 war nicht mehr zu hören</translation>
    </message>
    <message>
        <source>%1 was unreachable and has returned</source>
        <translation>%1 war nicht erreichbar und ist zurück</translation>
    </message>
    <message>
        <source>clustd was restarted on %1</source>
        <translation>clustd wurde auf %1 neu gestartet</translation>
    </message>
    <message>
        <source>there was no master when %1 started</source>
        <translation>beim Start von %1 gab es keinen Master</translation>
    </message>
    <message>
        <source>%1 crashed or lost power</source>
        <translation>%1 ist abgestürzt oder war ohne Strom</translation>
    </message>
    <message>
        <source>%1 was cut off from the majority</source>
        <translation>%1 war von der Mehrheit abgeschnitten</translation>
    </message>
    <message>
        <source>the daemon of %1 died</source>
        <translation>der Daemon von %1 ist abgestürzt</translation>
    </message>
    <message>
        <source>%1 was stopped</source>
        <translation>%1 wurde beendet</translation>
    </message>
    <message>
        <source>%1 was stopped (%2)</source>
        <translation>%1 wurde beendet (%2)</translation>
    </message>
    <message>
        <source>%1 failed on %2</source>
        <translation>%1 ist auf %2 ausgefallen</translation>
    </message>
    <message>
        <source>maintenance of %1</source>
        <translation>Wartung von %1</translation>
    </message>
    <message>
        <source>asked by %1</source>
        <translation>angefordert von %1</translation>
    </message>
    <message>
        <source>automatic (%1)</source>
        <translation>automatisch (%1)</translation>
    </message>
    <message>
        <source>%1 did not run for %2</source>
        <translation>%1 stand %2 lang still</translation>
    </message>
    <message>
        <source>%1 lost its lease and suspended the service</source>
        <translation>%1 verlor die Lease und hielt den Dienst an</translation>
    </message>
    <message>
        <source>%1 suspended the service for %2 and stayed master</source>
        <translation>%1 hielt den Dienst %2 lang an und blieb Master</translation>
    </message>
    <message>
        <source>%1 became unreachable</source>
        <translation>%1 wurde unerreichbar</translation>
    </message>
    <message>
        <source>%1 was unreachable for %2</source>
        <translation>%1 war %2 lang nicht erreichbar</translation>
    </message>
    <message>
        <source>%1 was stopped, and back after %2</source>
        <translation>%1 wurde beendet und war nach %2 wieder da</translation>
    </message>
    <message>
        <source>clustd was started again</source>
        <translation>clustd wurde neu gestartet</translation>
    </message>
    <message>
        <source>%1 started</source>
        <translation>%1 ist gestartet</translation>
    </message>
    <message>
        <source>%1 started after %2</source>
        <translation>%1 ist nach %2 gestartet</translation>
    </message>
    <message>
        <source>%1 is reachable again</source>
        <translation>%1 ist wieder erreichbar</translation>
    </message>
    <message>
        <source>%1 is reachable again after %2</source>
        <translation>%1 ist nach %2 wieder erreichbar</translation>
    </message>
    <message>
        <source>%1 and %2 lost their connection</source>
        <translation>%1 und %2 haben die Verbindung verloren</translation>
    </message>
    <message>
        <source>%1 and %2 lost their connection for %3</source>
        <translation>%1 und %2 waren %3 lang ohne Verbindung</translation>
    </message>
    <message>
        <source>%1 and %2 are connected again</source>
        <translation>%1 und %2 sind wieder verbunden</translation>
    </message>
    <message>
        <source>%1 restarted its service %2</source>
        <translation>%1 hat den Dienst %2 neu gestartet</translation>
    </message>
    <message>
        <source>%1 failed on %2 and works again</source>
        <translation>%1 ist auf %2 ausgefallen und läuft wieder</translation>
    </message>
    <message>
        <source>The cluster was paused</source>
        <translation>Der Cluster wurde pausiert</translation>
    </message>
    <message>
        <source>The cluster was resumed</source>
        <translation>Der Cluster wurde fortgesetzt</translation>
    </message>
    <message>
        <source>Outage on %1</source>
        <translation>Ausfall auf %1</translation>
    </message>
    <message>
        <source>%1 lost contact with %2</source>
        <translation>%1 hat den Kontakt zu %2 verloren</translation>
    </message>
</context>
<context>
    <name>clustd::control::ProblemFinder</name>
    <message>
        <source>see &apos;man clustd-alarms&apos;</source>
        <translation>siehe &apos;man clustd-alarms&apos;</translation>
    </message>
    <message>
        <source>the connection to %1 is refused (%2)</source>
        <translation>die Verbindung zu %1 wird abgelehnt (%2)</translation>
    </message>
    <message>
        <source>run &apos;clustd check --peers&apos;</source>
        <translation>&apos;clustd check --peers&apos; ausführen</translation>
    </message>
    <message>
        <source>%1 is unreachable</source>
        <translation>%1 ist nicht erreichbar</translation>
    </message>
    <message>
        <source>start clustd on %1</source>
        <translation>clustd auf %1 starten</translation>
    </message>
    <message>
        <source>check that %1 is running, and check the network path to %2</source>
        <translation>prüfen, ob %1 läuft, und den Netzwerkpfad zu %2 prüfen</translation>
    </message>
    <message>
        <source>%1 and %2 cannot reach each other</source>
        <translation>%1 und %2 erreichen einander nicht</translation>
    </message>
    <message>
        <source>check the network between them; see &apos;clustd links&apos;</source>
        <translation>das Netzwerk zwischen ihnen prüfen; siehe &apos;clustd links&apos;</translation>
    </message>
    <message>
        <source>%1 failed on %2</source>
        <translation>%1 ist auf %2 ausgefallen</translation>
    </message>
    <message>
        <source>%1 is unhealthy</source>
        <translation>%1 ist gestört</translation>
    </message>
    <message>
        <source>repair the service on %1; &apos;clustd events&apos; shows how it failed</source>
        <translation>den Dienst auf %1 reparieren; &apos;clustd events&apos; zeigt den Fehler</translation>
    </message>
    <message>
        <source>%1 is a witness</source>
        <translation>%1 ist ein Zeuge</translation>
    </message>
    <message>
        <source>%1 is in maintenance</source>
        <translation>%1 ist in Wartung</translation>
    </message>
    <message>
        <source>%1 has missed a change of master</source>
        <translation>%1 hat einen Wechsel des Masters verpasst</translation>
    </message>
    <message>
        <source>%1 is further behind than max_lag</source>
        <translation>%1 liegt weiter zurück als max_lag</translation>
    </message>
    <message>
        <source>keep all machines running until the check passes; if it keeps failing, repair what it tests</source>
        <translation>alle Maschinen laufen lassen, bis die Prüfung gelingt; schlägt sie weiter fehl, die Ursache beheben</translation>
    </message>
    <message>
        <source>with this many witnesses, a commit needs every voter with data</source>
        <translation>bei so vielen Zeugen braucht ein Commit jeden Wähler mit Daten</translation>
    </message>
    <message>
        <source>on the witness %1, run &apos;clustd leave&apos;</source>
        <translation>auf dem Zeugen %1 &apos;clustd leave&apos; ausführen</translation>
    </message>
    <message>
        <source>delete the witness %1 from cluster.machines, and run &apos;clustd apply&apos;</source>
        <translation>den Zeugen %1 aus cluster.machines löschen und &apos;clustd apply&apos; ausführen</translation>
    </message>
    <message>
        <source>commits would wait for a missing replica</source>
        <translation>Commits würden auf ein fehlendes Replikat warten</translation>
    </message>
    <message>
        <source>wait for the replica to catch up, or repair it as its alarm says</source>
        <translation>warten, bis das Replikat aufgeholt hat, oder es gemäß seinem Alarm reparieren</translation>
    </message>
    <message>
        <source>%1 has not finished its preflight checks</source>
        <translation>%1 hat seine Vorabprüfungen noch nicht abgeschlossen</translation>
    </message>
    <message>
        <source>%1 has just started</source>
        <translation>%1 wurde gerade gestartet</translation>
    </message>
    <message>
        <source>%1 have just started</source>
        <translation>%1 wurden gerade gestartet</translation>
    </message>
    <message>
        <source>wait a moment</source>
        <translation>einen Moment warten</translation>
    </message>
    <message>
        <source>the replica on %1 has stopped, and may withhold the vote that a failover needs</source>
        <translation>das Replikat auf %1 läuft nicht mehr und verweigert möglicherweise die Stimme, die ein Failover braucht</translation>
    </message>
    <message>
        <source>repair the replica as its alarm says</source>
        <translation>das Replikat reparieren, wie es sein Alarm beschreibt</translation>
    </message>
    <message>
        <source>%1 is in maintenance, and blocks a failover if it has the newest data</source>
        <translation>%1 ist in Wartung und verhindert ein Failover, falls dort die neuesten Daten liegen</translation>
    </message>
    <message>
        <source>wait for the update of %1; if it is no longer running, start it again</source>
        <translation>auf das Update von %1 warten; falls es nicht mehr läuft, es erneut starten</translation>
    </message>
    <message>
        <source>correct the fault on %1, and run the update again</source>
        <translation>den Fehler auf %1 beheben und das Update erneut ausführen</translation>
    </message>
    <message>
        <source>if no work is in progress on %1, run &apos;clustd maintenance off --all&apos; there</source>
        <translation>falls auf %1 keine Arbeit läuft, dort &apos;clustd maintenance off --all&apos; ausführen</translation>
    </message>
    <message>
        <source>run &apos;clustd maintenance off %1&apos;</source>
        <translation>&apos;clustd maintenance off %1&apos; ausführen</translation>
    </message>
    <message>
        <source>the data on %1 have not caught up yet</source>
        <translation>die Daten auf %1 sind noch nicht aktuell</translation>
    </message>
    <message>
        <source>%1 cannot run the service</source>
        <translation>%1 kann den Dienst nicht ausführen</translation>
    </message>
    <message>
        <source>start or reconnect %1</source>
        <translation>starten oder verbinden Sie %1 wieder</translation>
    </message>
    <message>
        <source>let the replicas catch up: write less, or check their disks and network</source>
        <translation>die Replikate aufholen lassen: weniger schreiben oder ihre Datenträger und ihr Netzwerk prüfen</translation>
    </message>
    <message>
        <source>run &apos;clustd maintenance off %1&apos; if that machine is ready for use</source>
        <translation>&apos;clustd maintenance off %1&apos; ausführen, falls diese Maschine einsatzbereit ist</translation>
    </message>
    <message>
        <source>run &apos;clustd maintenance off %1&apos; and &apos;clustd switchover --to %1&apos; if that machine is ready for use</source>
        <translation>&apos;clustd maintenance off %1&apos; und &apos;clustd switchover --to %1&apos; ausführen, falls diese Maschine einsatzbereit ist</translation>
    </message>
    <message>
        <source>give %1 the role standby, so that it does not vote</source>
        <translation>%1 die Rolle standby geben, damit die Maschine nicht abstimmt</translation>
    </message>
    <message>
        <source>wait until %1 has left the cluster</source>
        <translation>warten, bis %1 den Cluster verlassen hat</translation>
    </message>
    <message>
        <source>%1 is not ready yet</source>
        <translation>%1 ist noch nicht bereit</translation>
    </message>
    <message>
        <source>no other machine can take over</source>
        <translation>keine andere Maschine kann übernehmen</translation>
    </message>
    <message>
        <source>add a machine with &apos;clustd invite&apos;</source>
        <translation>mit &apos;clustd invite&apos; eine Maschine hinzufügen</translation>
    </message>
    <message>
        <source>%1 is not ready on the master</source>
        <translation>%1 ist auf dem Master nicht bereit</translation>
    </message>
    <message>
        <source>wait, or read the log of clustd on %1</source>
        <translation>warten oder das Protokoll von clustd auf %1 lesen</translation>
    </message>
    <message>
        <source>a failover needs three voters</source>
        <translation>ein Failover braucht drei Wähler</translation>
    </message>
    <message>
        <source>a voter does not answer</source>
        <translation>ein Wähler antwortet nicht</translation>
    </message>
    <message>
        <source>waiting for %1</source>
        <translation>warte auf %1</translation>
    </message>
    <message>
        <source>%1 has suspended the service</source>
        <translation>%1 hat den Dienst angehalten</translation>
    </message>
    <message>
        <source>restore the network; the service resumes when a majority of the voters answers</source>
        <translation>das Netzwerk wiederherstellen; der Dienst läuft weiter, sobald die Mehrheit der Wähler antwortet</translation>
    </message>
    <message>
        <source>no machine takes over while the cluster is paused</source>
        <translation>keine Maschine übernimmt, solange der Cluster pausiert ist</translation>
    </message>
    <message>
        <source>run &apos;clustd resume&apos;</source>
        <translation>&apos;clustd resume&apos; ausführen</translation>
    </message>
    <message>
        <source>the cluster is paused, so nothing is started or moved</source>
        <translation>der Cluster ist pausiert, daher wird nichts gestartet oder verschoben</translation>
    </message>
    <message>
        <source>etcd does not answer</source>
        <translation>etcd antwortet nicht</translation>
    </message>
    <message>
        <source>run &apos;clustd doctor&apos; on %1, which shows whether etcd is unreachable, has no quorum or is full</source>
        <translation>auf %1 &apos;clustd doctor&apos; ausführen; es zeigt, ob etcd unerreichbar, ohne Quorum oder voll ist</translation>
    </message>
    <message>
        <source>restore or reconnect the other voters</source>
        <translation>die anderen Wähler wiederherstellen oder wieder verbinden</translation>
    </message>
    <message>
        <source>restore or reconnect at least %1 of: %2</source>
        <translation>mindestens %1 dieser Maschinen wiederherstellen oder wieder verbinden: %2</translation>
    </message>
    <message>
        <source>%1 of %2 voters reachable, %3 is needed</source>
        <translation>%1 von %2 Wählern erreichbar, %3 ist nötig</translation>
    </message>
    <message>
        <source>%1 of %2 voters reachable, %3 are needed</source>
        <translation>%1 von %2 Wählern erreichbar, %3 sind nötig</translation>
    </message>
    <message>
        <source>%1; if they are permanently lost, see &apos;Recover from lost quorum&apos; in /usr/share/doc/clustd/TROUBLESHOOTING.md</source>
        <translation>%1; falls sie dauerhaft verloren sind, siehe &apos;Recover from lost quorum&apos; in /usr/share/doc/clustd/TROUBLESHOOTING.md</translation>
    </message>
    <message>
        <source>no machine can take over (%1)</source>
        <translation>keine Maschine kann übernehmen (%1)</translation>
    </message>
    <message>
        <source>no machine has won an election</source>
        <translation>keine Maschine hat eine Wahl gewonnen</translation>
    </message>
    <message>
        <source>a new master is being elected</source>
        <translation>ein neuer Master wird gewählt</translation>
    </message>
    <message>
        <source>run &apos;clustd explain&apos; on each machine to see why it does not take over</source>
        <translation>&apos;clustd explain&apos; auf jeder Maschine ausführen, um zu sehen, warum sie nicht übernimmt</translation>
    </message>
    <message>
        <source>the service failed on %1</source>
        <translation>der Dienst ist auf %1 ausgefallen</translation>
    </message>
    <message>
        <source>stopping on %1</source>
        <translation>stoppt auf %1</translation>
    </message>
    <message>
        <source>starting on %1</source>
        <translation>startet auf %1</translation>
    </message>
    <message>
        <source>if this lasts, run &apos;clustd explain&apos; on %1</source>
        <translation>falls das andauert, &apos;clustd explain&apos; auf %1 ausführen</translation>
    </message>
    <message>
        <source>start %1</source>
        <translation>starten Sie %1</translation>
    </message>
    <message>
        <source>after a clean shutdown, %1 is waiting up to 2 minutes for %2, which may have newer data</source>
        <translation>nach einem geordneten Herunterfahren wartet %1 bis zu 2 Minuten auf %2, wo neuere Daten liegen können</translation>
    </message>
    <message>
        <source>%1; to give up those data now, run &apos;clustd switchover --to %2 --accept-loss&apos;</source>
        <translation>%1; um diese Daten jetzt aufzugeben, &apos;clustd switchover --to %2 --accept-loss&apos; ausführen</translation>
    </message>
    <message>
        <source>commits on %1 are blocked, because too few replicas confirm them</source>
        <translation>Commits auf %1 sind blockiert, weil zu wenige Replikate sie bestätigen</translation>
    </message>
    <message>
        <source>check that the replicas are running, and that they can reach the database&apos;s port on %1</source>
        <translation>prüfen, ob die Replikate laufen und den Port der Datenbank auf %1 erreichen</translation>
    </message>
    <message>
        <source>%1 has another etcd, prefix or cluster name than before</source>
        <translation>%1 hat ein anderes etcd, ein anderes Präfix oder einen anderen Clusternamen als zuvor</translation>
    </message>
    <message>
        <source>undo the change, or make sure that no machine runs clustd with the previous settings and run &apos;clustd adopt&apos; on %1</source>
        <translation>machen Sie die Änderung rückgängig, oder stellen Sie sicher, dass clustd nirgends mehr mit den vorigen Einstellungen läuft, und führen Sie &apos;clustd adopt&apos; auf %1 aus</translation>
    </message>
    <message>
        <source>%1 cannot write to etcd</source>
        <translation>%1 kann nicht in etcd schreiben</translation>
    </message>
    <message>
        <source>repair etcd as the alarm etcd-unreachable says</source>
        <translation>reparieren Sie etcd, wie es der Alarm etcd-unreachable angibt</translation>
    </message>
    <message>
        <source>the driver %1 has not pointed clients to %2</source>
        <translation>der Treiber %1 hat die Clients nicht zu %2 geleitet</translation>
    </message>
    <message>
        <source>restore the access of %1 to the provider, or move the service with &apos;clustd switchover&apos;</source>
        <translation>stellen Sie den Zugriff von %1 auf den Anbieter wieder her, oder verschieben Sie den Dienst mit &apos;clustd switchover&apos;</translation>
    </message>
    <message>
        <source>the previous version of clustd still manages the service on %1</source>
        <translation>auf %1 verwaltet noch die vorige Version von clustd den Dienst</translation>
    </message>
    <message>
        <source>run &apos;clustd switchover&apos; when convenient; %1 completes its upgrade a minute later</source>
        <translation>führen Sie bei Gelegenheit &apos;clustd switchover&apos; aus; %1 schließt das Upgrade eine Minute später ab</translation>
    </message>
    <message>
        <source>the virtual IP %1 on %2 no longer answers</source>
        <translation>die virtuelle IP %1 auf %2 antwortet nicht mehr</translation>
    </message>
    <message>
        <source>check the firewall of %1 and its link to the clients&apos; network. If clients can still connect, set &apos;ports&apos; in the vip driver</source>
        <translation>die Firewall von %1 und die Verbindung zum Netz der Clients prüfen. Wenn Clients sich noch verbinden können, &apos;ports&apos; im vip-Treiber setzen</translation>
    </message>
    <message>
        <source>check the firewall of %1 and its link to the clients&apos; network, or move the service with &apos;clustd switchover&apos;. If clients can still connect, set &apos;ports&apos; in the vip driver</source>
        <translation>die Firewall von %1 und die Verbindung zum Netz der Clients prüfen oder den Dienst mit &apos;clustd switchover&apos; verschieben. Wenn Clients sich noch verbinden können, &apos;ports&apos; im vip-Treiber setzen</translation>
    </message>
    <message>
        <source>the last start of %1 failed on %2</source>
        <translation>der letzte Start von %1 ist auf %2 fehlgeschlagen</translation>
    </message>
    <message>
        <source>%1 cannot tell whether the others have a master: %2</source>
        <translation>%1 kann nicht feststellen, ob die anderen einen Master haben: %2</translation>
    </message>
    <message>
        <source>start clustd on %1; if these machines are permanently lost, run &apos;clustd adopt&apos; on %2</source>
        <translation>clustd auf %1 starten; falls diese Maschinen dauerhaft verloren sind, &apos;clustd adopt&apos; auf %2 ausführen</translation>
    </message>
    <message>
        <source>%1. The service may still run there. Only if they are permanently lost, see &apos;Recover from lost quorum&apos; in /usr/share/doc/clustd/TROUBLESHOOTING.md</source>
        <translation>%1. Der Dienst läuft dort möglicherweise noch. Nur falls sie dauerhaft verloren sind, siehe &apos;Recover from lost quorum&apos; in /usr/share/doc/clustd/TROUBLESHOOTING.md</translation>
    </message>
    <message>
        <source> or </source>
        <translation> oder </translation>
    </message>
    <message>
        <source>start or reconnect %1; if the newest data are lost, choose the machine with the best remaining data: run %2</source>
        <translation>starten oder verbinden Sie %1 wieder; falls die neuesten Daten verloren sind, wählen Sie die Maschine mit den besten verbliebenen Daten: %2</translation>
    </message>
    <message>
        <source>if no database is still starting, choose the machine with the newest data: run %1. Writes that it lacks are lost</source>
        <translation>falls keine Datenbank mehr im Start begriffen ist, die Maschine mit den neuesten Daten wählen: %1 ausführen. Schreibvorgänge, die ihr fehlen, gehen verloren</translation>
    </message>
    <message>
        <source>%1 has stopped serving on %2, and the cluster is paused</source>
        <translation>%1 ist auf %2 außer Betrieb, und der Cluster ist pausiert</translation>
    </message>
    <message>
        <source>when the work on %1 is done, run &apos;clustd resume&apos; to start the service again</source>
        <translation>nach Abschluss der Arbeiten auf %1 &apos;clustd resume&apos; ausführen, um den Dienst wieder zu starten</translation>
    </message>
    <message>
        <source>repair the service on %1, then run &apos;clustd reset-failed %2&apos;; &apos;clustd events&apos; shows how it failed</source>
        <translation>den Dienst auf %1 reparieren, dann &apos;clustd reset-failed %2&apos; ausführen; &apos;clustd events&apos; zeigt den Fehler</translation>
    </message>
    <message>
        <source>the same version</source>
        <translation>dieselbe Version</translation>
    </message>
    <message>
        <source>the master&apos;s version %1</source>
        <translation>die Version %1 des Masters</translation>
    </message>
    <message>
        <source>%1 on %2</source>
        <translation>%1 auf %2</translation>
    </message>
    <message>
        <source>the databases have different major versions: %1</source>
        <translation>die Datenbanken haben verschiedene Hauptversionen: %1</translation>
    </message>
    <message>
        <source>name %1 in each machine&apos;s configuration. During an upgrade, first read &apos;Upgrade to a new major version&apos; in /usr/share/doc/clustd/POSTGRESQL.md</source>
        <translation>in der Konfiguration jeder Maschine %1 angeben. Während eines Upgrades zuerst &apos;Upgrade to a new major version&apos; in /usr/share/doc/clustd/POSTGRESQL.md lesen</translation>
    </message>
    <message>
        <source>the database on %1 lacks commits that were made after it was copied or upgraded</source>
        <translation>der Datenbank auf %1 fehlen Commits aus der Zeit nach ihrer Kopie oder ihrem Upgrade</translation>
    </message>
    <message>
        <source>commits have only one copy, on %1</source>
        <translation>Commits haben nur eine Kopie, auf %1</translation>
    </message>
    <message>
        <source>the configuration of this new cluster makes no choice about a known risk</source>
        <translation>die Konfiguration dieses neuen Clusters trifft keine Wahl zu einem bekannten Risiko</translation>
    </message>
    <message>
        <source>add the line that &apos;clustd check&apos; names on every machine, and restart clustd</source>
        <translation>auf jeder Maschine die Zeile hinzufügen, die &apos;clustd check&apos; nennt, und clustd neu starten</translation>
    </message>
    <message>
        <source>to keep those commits, name the data directory of the last master on each machine again, restart clustd, and follow the status, which then names the machine that has them. To lose them, run %1</source>
        <translation>um diese Commits zu behalten, auf jeder Maschine wieder das Datenverzeichnis des letzten Masters angeben, clustd neu starten und dem Status folgen, der dann die Maschine mit diesen Commits nennt. Um sie zu verwerfen, %1 ausführen</translation>
    </message>
    <message>
        <source>no machine reports a database with content; check that the configuration names the right data directory</source>
        <translation>keine Maschine meldet eine Datenbank mit Inhalt; prüfen, ob die Konfiguration das richtige Datenverzeichnis nennt</translation>
    </message>
    <message>
        <source>the check %1 has never passed on %2</source>
        <translation>die Prüfung %1 war auf %2 noch nie erfolgreich</translation>
    </message>
    <message>
        <source>set up the service on %1. If it already runs, &apos;clustd driver test %2 check&apos; there shows why the check fails</source>
        <translation>den Dienst auf %1 einrichten. Falls er schon läuft, zeigt dort &apos;clustd driver test %2 check&apos;, warum die Prüfung fehlschlägt</translation>
    </message>
    <message>
        <source>the redundancy check %1 has never passed on %2</source>
        <translation>die Redundanzprüfung %1 war auf %2 noch nie erfolgreich</translation>
    </message>
    <message>
        <source>keep all machines running until the service on %1 is set up</source>
        <translation>alle Maschinen laufen lassen, bis der Dienst auf %1 eingerichtet ist</translation>
    </message>
    <message>
        <source>Only %1 has received the latest commits, because it was allowed to commit alone</source>
        <translation>Nur %1 hat die letzten Commits erhalten, weil diese Maschine allein committen durfte</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ActionDialog</name>
    <message>
        <source>the next candidate</source>
        <translation>die nächste in der Reihenfolge</translation>
    </message>
    <message>
        <source>%1 (in maintenance: end it)</source>
        <translation>%1 (in Wartung: beenden)</translation>
    </message>
    <message>
        <source>&amp;To</source>
        <translation>&amp;Nach</translation>
    </message>
    <message>
        <source>&amp;Machine</source>
        <translation>&amp;Maschine</translation>
    </message>
    <message>
        <source>30 minutes</source>
        <translation>30 Minuten</translation>
    </message>
    <message>
        <source>1 hour</source>
        <translation>1 Stunde</translation>
    </message>
    <message>
        <source>2 hours</source>
        <translation>2 Stunden</translation>
    </message>
    <message>
        <source>8 hours</source>
        <translation>8 Stunden</translation>
    </message>
    <message>
        <source>1 day</source>
        <translation>1 Tag</translation>
    </message>
    <message>
        <source>until ended manually</source>
        <translation>bis jemand sie beendet</translation>
    </message>
    <message>
        <source>&amp;For</source>
        <translation>&amp;Dauer</translation>
    </message>
    <message>
        <source>kernel update</source>
        <translation>Kernel-Aktualisierung</translation>
    </message>
    <message>
        <source>&amp;Reason</source>
        <translation>&amp;Grund</translation>
    </message>
    <message>
        <source>What will happen</source>
        <translation>Was geschehen wird</translation>
    </message>
    <message>
        <source>Switch over %1</source>
        <translation>%1 umschalten</translation>
    </message>
    <message>
        <source>Switch over</source>
        <translation>Umschalten</translation>
    </message>
    <message>
        <source>Maintenance in %1</source>
        <translation>Wartung in %1</translation>
    </message>
    <message>
        <source>Begin maintenance</source>
        <translation>Wartung beginnen</translation>
    </message>
    <message>
        <source>Pause %1</source>
        <translation>%1 pausieren</translation>
    </message>
    <message>
        <source>Pause</source>
        <translation>Pausieren</translation>
    </message>
    <message>
        <source>Resume %1</source>
        <translation>%1 fortsetzen</translation>
    </message>
    <message>
        <source>Resume</source>
        <translation>Fortsetzen</translation>
    </message>
    <message>
        <source>Asking what will happen …</source>
        <translation>Anfrage, was geschehen wird …</translation>
    </message>
    <message>
        <source>Not possible: %1</source>
        <translation>Nicht möglich: %1</translation>
    </message>
    <message>
        <source>The services stop on %1 and start on %2. They are unavailable for a moment in between.</source>
        <translation>Die Dienste stoppen auf %1 und starten auf %2. Dazwischen sind sie einen Moment lang nicht verfügbar.</translation>
    </message>
    <message>
        <source>End maintenance</source>
        <translation>Wartung beenden</translation>
    </message>
    <message>
        <source>%1 can become master again. Nothing moves now.</source>
        <translation>%1 darf wieder Master sein. Jetzt wird nichts verlagert.</translation>
    </message>
    <message>
        <source>%1 will not become master. %2 stays master, with one machine less to take over.</source>
        <translation>%1 wird nicht Master. %2 bleibt Master; es steht eine Maschine weniger als Ersatz bereit.</translation>
    </message>
    <message>
        <source>Nobody</source>
        <translation>Niemand</translation>
    </message>
    <message>
        <source>Not possible: %1 is master and no other machine can take over: %2</source>
        <translation>Nicht möglich: %1 ist Master und niemand kann übernehmen: %2</translation>
    </message>
    <message>
        <source>%1 is master now: the services stop there and start on %2. Then %1 will not become master until the maintenance ends.</source>
        <translation>%1 ist jetzt Master: Die Dienste stoppen dort und starten auf %2. Danach wird %1 nicht Master, bis die Wartung endet.</translation>
    </message>
    <message>
        <source>There is no automatic failover any more: if %1 fails, no machine takes over until the cluster is resumed. Manual switchovers still work.</source>
        <translation>Nichts wird mehr von selbst verlagert: Fällt %1 aus, übernimmt niemand, bis der Betrieb fortgesetzt wird. Von Hand ausgelöste Umschaltungen sind weiterhin möglich.</translation>
    </message>
    <message>
        <source>the master</source>
        <translation>der Master</translation>
    </message>
    <message>
        <source>Automatic actions are on again; if there is no master now, one will be elected.</source>
        <translation>Der Cluster handelt wieder von selbst; ist jetzt keine Maschine Master, wird eine gewählt.</translation>
    </message>
    <message>
        <source>%1 has taken over from %2</source>
        <translation>%1 ist Master anstelle von %2</translation>
    </message>
    <message>
        <source>%1 is in maintenance</source>
        <translation>%1 ist in Wartung</translation>
    </message>
    <message>
        <source>the maintenance of %1 has ended</source>
        <translation>die Wartung von %1 ist beendet</translation>
    </message>
    <message>
        <source>the cluster is paused</source>
        <translation>der Cluster ist pausiert</translation>
    </message>
    <message>
        <source>automatic actions are on again</source>
        <translation>der Cluster handelt wieder von selbst</translation>
    </message>
    <message>
        <source>Working …</source>
        <translation>In Arbeit …</translation>
    </message>
    <message>
        <source>Refused: %1</source>
        <translation>Abgewiesen: %1</translation>
    </message>
    <message>
        <source>The cluster&apos;s state has changed. %1</source>
        <translation>Das hat sich inzwischen geändert. %1</translation>
    </message>
    <message>
        <source>Not possible: %1, so any machine may hold the only good copy of some data. Try again when the check passes.</source>
        <translation>Nicht möglich: %1. Jede Maschine könnte daher die einzige intakte Kopie mancher Daten haben. Versuchen Sie es erneut, wenn die Prüfung gelingt.</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::AdminDialog</name>
    <message>
        <source>Allow actions on %1</source>
        <translation>Aktionen auf %1 erlauben</translation>
    </message>
    <message>
        <source>Actions need an admin&apos;s token (clustd token admin NAME). It is used until you lock actions again or close the monitor, and is not stored.</source>
        <translation>Aktionen erfordern das Token eines Administrators (clustd token admin NAME). Es wird bis zum erneuten Sperren oder bis zum Schließen des Monitors verwendet und nirgends aufbewahrt.</translation>
    </message>
    <message>
        <source>Allow</source>
        <translation>Erlauben</translation>
    </message>
    <message>
        <source>this is not an admin&apos;s token; create one with: clustd token admin NAME</source>
        <translation>dies ist kein Administrator-Token; erstellen mit: clustd token admin NAME</translation>
    </message>
    <message>
        <source>this token is for the cluster &apos;%1&apos;, not for &apos;%2&apos;</source>
        <translation>dieses Token gilt für den Cluster „%1“, nicht für „%2“</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::CardCells</name>
    <message>
        <source>last known: %1</source>
        <translation>zuletzt bekannt: %1</translation>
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
        <translation>noch nichts gemessen</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Charts</name>
    <message>
        <source>%1 min</source>
        <translation>%1 min</translation>
    </message>
    <message>
        <source>%1 s</source>
        <translation>%1 s</translation>
    </message>
    <message>
        <source>%1 ms</source>
        <translation>%1 ms</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ChartsView</name>
    <message>
        <source>1 min</source>
        <translation>1 min</translation>
    </message>
    <message>
        <source>Show the last minute</source>
        <translation>Die letzte Minute anzeigen</translation>
    </message>
    <message>
        <source>10 min</source>
        <translation>10 min</translation>
    </message>
    <message>
        <source>Show the last ten minutes</source>
        <translation>Die letzten zehn Minuten anzeigen</translation>
    </message>
    <message>
        <source>1 h</source>
        <translation>1 h</translation>
    </message>
    <message>
        <source>Show the last hour</source>
        <translation>Die letzte Stunde anzeigen</translation>
    </message>
    <message>
        <source>All</source>
        <translation>Alles</translation>
    </message>
    <message>
        <source>Show everything</source>
        <translation>Alles Bekannte anzeigen</translation>
    </message>
    <message>
        <source>Back to now</source>
        <translation>Zurück zu jetzt</translation>
    </message>
    <message>
        <source>Show the newest again (End)</source>
        <translation>Wieder das Neueste anzeigen (Ende)</translation>
    </message>
    <message>
        <source>Round trip per link</source>
        <translation>Umlaufzeit je Verbindung</translation>
    </message>
    <message>
        <source>Lease margin</source>
        <translation>Lease-Spielraum</translation>
    </message>
    <message>
        <source>Jitter per link</source>
        <translation>Jitter je Verbindung</translation>
    </message>
    <message>
        <source>Failover downtime</source>
        <translation>Failover-Ausfallzeit</translation>
    </message>
    <message numerus="yes">
        <source>%n links, the worst highlighted</source>
        <translation>
            <numerusform>%n Verbindung, die schlechteste farbig</numerusform>
            <numerusform>%n Verbindungen, die schlechtesten farbig</numerusform>
        </translation>
    </message>
    <message numerus="yes">
        <source>%n links</source>
        <translation>
            <numerusform>%n Verbindung</numerusform>
            <numerusform>%n Verbindungen</numerusform>
        </translation>
    </message>
    <message>
        <source>A journal holds no measurements</source>
        <translation>Ein Journal enthält keine Messwerte</translation>
    </message>
    <message>
        <source>no measurements yet</source>
        <translation>noch nichts gemessen</translation>
    </message>
    <message>
        <source>no measurements in this period</source>
        <translation>in diesem Zeitraum nichts gemessen</translation>
    </message>
    <message>
        <source>now %1, lowest %2</source>
        <translation>jetzt %1, niedrigster Wert %2</translation>
    </message>
    <message>
        <source>full lease %1</source>
        <translation>ganze Lease %1</translation>
    </message>
    <message>
        <source>%1 again after %2</source>
        <translation>%1 wieder nach %2</translation>
    </message>
    <message>
        <source>%1 → %2 in %3</source>
        <translation>%1 → %2 in %3</translation>
    </message>
    <message>
        <source>no change of master known</source>
        <translation>kein Masterwechsel bekannt</translation>
    </message>
    <message>
        <source>last %1</source>
        <translation>zuletzt %1</translation>
    </message>
    <message>
        <source>no change of master in this period; the last one, %1 before its end, took %2</source>
        <translation>kein Masterwechsel in diesem Zeitraum; der letzte, %1 vor dessen Ende, dauerte %2</translation>
    </message>
    <message>
        <source>no change of master in this period</source>
        <translation>kein Masterwechsel in diesem Zeitraum</translation>
    </message>
    <message>
        <source>limit %1</source>
        <translation>Grenze %1</translation>
    </message>
    <message>
        <source>fencing begins here</source>
        <translation>hier beginnt der Zwangsstopp</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ClusterConnection</name>
    <message>
        <source>%1 does not respond; the data shown is old</source>
        <translation>%1 meldet sich nicht; die Anzeige ist veraltet</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ClusterModel</name>
    <message>
        <source>(not seen yet)</source>
        <translation>(noch nicht gesehen)</translation>
    </message>
    <message>
        <source>%1 of %2 started</source>
        <translation>%1 von %2 gestartet</translation>
    </message>
    <message>
        <source>Machine</source>
        <translation>Maschine</translation>
    </message>
    <message>
        <source>Address</source>
        <translation>Adresse</translation>
    </message>
    <message>
        <source>Role</source>
        <translation>Rolle</translation>
    </message>
    <message>
        <source>State</source>
        <translation>Zustand</translation>
    </message>
    <message>
        <source>Priority</source>
        <translation>Priorität</translation>
    </message>
    <message>
        <source>Health</source>
        <translation>Gesundheit</translation>
    </message>
    <message>
        <source>Link</source>
        <translation>Verbindung</translation>
    </message>
    <message>
        <source>Term</source>
        <translation>Amtszeit</translation>
    </message>
    <message>
        <source>Round trip</source>
        <translation>Umlaufzeit</translation>
    </message>
    <message>
        <source>Loss</source>
        <translation>Verlust</translation>
    </message>
    <message>
        <source>Version</source>
        <translation>Version</translation>
    </message>
    <message>
        <source>Uptime</source>
        <translation>Laufzeit</translation>
    </message>
    <message>
        <source>Drivers</source>
        <translation>Treiber</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ConnectDialog</name>
    <message>
        <source>Add a cluster</source>
        <translation>Cluster hinzufügen</translation>
    </message>
    <message>
        <source>Enter any machine of the cluster; the others are found through it. An observer&apos;s token is read-only.</source>
        <translation>Eine beliebige Maschine des Clusters angeben; die anderen werden über sie gefunden. Ein Beobachter-Token erlaubt nur das Ansehen.</translation>
    </message>
    <message>
        <source>Address</source>
        <translation>Adresse</translation>
    </message>
    <message>
        <source>Separate several addresses by spaces.</source>
        <translation>Mehrere Adressen durch Leerzeichen trennen.</translation>
    </message>
    <message>
        <source>&amp;Address</source>
        <translation>&amp;Adresse</translation>
    </message>
    <message>
        <source>&amp;Keep a typed token in the desktop&apos;s keyring</source>
        <translation>Eingegebenes Token im &amp;Schlüsselbund des Desktops aufbewahren</translation>
    </message>
    <message>
        <source>Connect</source>
        <translation>Verbinden</translation>
    </message>
    <message>
        <source>Connect to %1</source>
        <translation>Mit %1 verbinden</translation>
    </message>
    <message>
        <source>an address is missing; use ws://HOST:PORT</source>
        <translation>eine Adresse fehlt; Form: ws://HOST:PORT</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::DesktopNotices</name>
    <message>
        <source>Open the monitor</source>
        <translation>Den Monitor öffnen</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::DriverCard</name>
    <message>
        <source>%1, unhealthy</source>
        <translation>%1, gestört</translation>
    </message>
    <message>
        <source>Driver %1: %2, %3</source>
        <translation>Treiber %1: %2, %3</translation>
    </message>
    <message>
        <source>not ready</source>
        <translation>nicht bereit</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::EventList</name>
    <message>
        <source>Events</source>
        <translation>Ereignisse</translation>
    </message>
    <message>
        <source>Show the cluster as it was then</source>
        <translation>Den Cluster zeigen, wie er damals war</translation>
    </message>
    <message>
        <source>Why?</source>
        <translation>Warum?</translation>
    </message>
    <message>
        <source>Copy</source>
        <translation>Kopieren</translation>
    </message>
    <message>
        <source>Only events of %1</source>
        <translation>Nur Ereignisse von %1</translation>
    </message>
    <message>
        <source>Default columns</source>
        <translation>Übliche Spalten</translation>
    </message>
    <message>
        <source>Newest first. Right expands an incident, Enter shows the cluster at that moment, W explains why.</source>
        <translation>Neueste zuerst. Pfeil rechts klappt einen Vorgang auf, Enter zeigt den Cluster in diesem Moment, W erklärt den Grund.</translation>
    </message>
    <message>
        <source>Go to the newest events</source>
        <translation>Zu den neuesten Ereignissen</translation>
    </message>
    <message>
        <source>↑ %1 new</source>
        <translation>↑ %1 neue</translation>
    </message>
    <message>
        <source>Unfold</source>
        <translation>Aufklappen</translation>
    </message>
    <message>
        <source>Fold</source>
        <translation>Zuklappen</translation>
    </message>
    <message>
        <source>Export events …</source>
        <translation>Ereignisse exportieren …</translation>
    </message>
    <message>
        <source>Only &apos;%1&apos; events</source>
        <translation>Nur Ereignisse „%1“</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::EventModel</name>
    <message>
        <source>why?</source>
        <translation>warum?</translation>
    </message>
    <message>
        <source>term %1</source>
        <translation>Amtszeit %1</translation>
    </message>
    <message>
        <source>What led to this event (W)</source>
        <translation>Was zu diesem Ereignis führte (W)</translation>
    </message>
    <message>
        <source>%1, %2, term %3, %4: %5</source>
        <translation>%1, %2, Amtszeit %3, %4: %5</translation>
    </message>
    <message>
        <source>Why</source>
        <translation>Warum</translation>
    </message>
    <message>
        <source>Time</source>
        <translation>Zeit</translation>
    </message>
    <message>
        <source>Machine</source>
        <translation>Maschine</translation>
    </message>
    <message>
        <source>Term</source>
        <translation>Amtszeit</translation>
    </message>
    <message>
        <source>Event</source>
        <translation>Ereignis</translation>
    </message>
    <message>
        <source>What</source>
        <translation>Was</translation>
    </message>
    <message numerus="yes">
        <source>%n events</source>
        <translation>
            <numerusform>%n Ereignis</numerusform>
            <numerusform>%n Ereignisse</numerusform>
        </translation>
    </message>
    <message>
        <source>%1, %2, folded: %3</source>
        <translation>%1, %2, zugeklappt: %3</translation>
    </message>
    <message>
        <source>%1, %2, unfolded: %3</source>
        <translation>%1, %2, aufgeklappt: %3</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::HeaderView</name>
    <message>
        <source>Switch over …</source>
        <translation>Umschalten …</translation>
    </message>
    <message>
        <source>Move the master&apos;s role to another machine</source>
        <translation>Die Rolle des Masters auf eine andere Maschine verlagern</translation>
    </message>
    <message>
        <source>Maintenance …</source>
        <translation>Wartung …</translation>
    </message>
    <message>
        <source>Keep a machine from being master for a while</source>
        <translation>Eine Maschine eine Zeit lang nicht Master werden lassen</translation>
    </message>
    <message>
        <source>Resume …</source>
        <translation>Fortsetzen …</translation>
    </message>
    <message>
        <source>Pause …</source>
        <translation>Pause …</translation>
    </message>
    <message>
        <source>Turn automatic actions on again</source>
        <translation>Den Cluster wieder von selbst handeln lassen</translation>
    </message>
    <message>
        <source>Suspend all automatic actions</source>
        <translation>Der Cluster handelt nicht mehr von selbst</translation>
    </message>
    <message>
        <source>read-only</source>
        <translation>nur lesen</translation>
    </message>
    <message>
        <source>%1 · read-only</source>
        <translation>%1 · nur lesen</translation>
    </message>
    <message>
        <source>Actions are allowed with this token. Click to lock them again.</source>
        <translation>Aktionen sind mit diesem Token erlaubt. Klicken, um sie wieder zu sperren.</translation>
    </message>
    <message>
        <source>This monitor is read-only. Click to enter an admin&apos;s token for actions.</source>
        <translation>Dieser Monitor sieht nur zu. Klicken, um ein Administrator-Token für Aktionen anzugeben.</translation>
    </message>
    <message>
        <source>term %1</source>
        <translation>Amtszeit %1</translation>
    </message>
    <message>
        <source>for %1</source>
        <translation>seit %1</translation>
    </message>
    <message>
        <source>%1 voters, %2 reachable, %3 needed</source>
        <translation>%1 Wähler, %2 erreichbar, %3 nötig</translation>
    </message>
    <message>
        <source>failover within %1</source>
        <translation>Failover binnen %1</translation>
    </message>
    <message>
        <source>last downtime %1</source>
        <translation>letzte Ausfallzeit %1</translation>
    </message>
    <message>
        <source>in maintenance: %1</source>
        <translation>in Wartung: %1</translation>
    </message>
    <message numerus="yes">
        <source>and %n more</source>
        <translation>
            <numerusform>und noch %n</numerusform>
            <numerusform>und noch %n</numerusform>
        </translation>
    </message>
    <message>
        <source>From the journal %1: as it was at %2</source>
        <translation>Aus dem Journal %1: Stand von %2</translation>
    </message>
    <message>
        <source>Showing the past: as it was at %1</source>
        <translation>Anzeige der Vergangenheit: Stand von %1</translation>
    </message>
    <message>
        <source>Back to live</source>
        <translation>Zurück zu live</translation>
    </message>
    <message>
        <source>Not connected: %1</source>
        <translation>Nicht verbunden: %1</translation>
    </message>
    <message>
        <source>OUT OF DATE by %1: the state shown may have changed. %2</source>
        <translation>VERALTET um %1: Die Anzeige trifft möglicherweise nicht mehr zu. %2</translation>
    </message>
    <message>
        <source>Refused: %1</source>
        <translation>Abgewiesen: %1</translation>
    </message>
    <message>
        <source>Try again</source>
        <translation>Erneut versuchen</translation>
    </message>
    <message>
        <source>show all</source>
        <translation>ganz zeigen</translation>
    </message>
    <message>
        <source>paused %1</source>
        <translation>pausiert %1</translation>
    </message>
    <message>
        <source>Change the address …</source>
        <translation>Adresse ändern …</translation>
    </message>
    <message>
        <source>Enter another token …</source>
        <translation>Anderes Token eingeben …</translation>
    </message>
    <message>
        <source>etcd answers</source>
        <translation>etcd antwortet</translation>
    </message>
    <message>
        <source>etcd does not answer</source>
        <translation>etcd antwortet nicht</translation>
    </message>
    <message>
        <source>asking the other machines …</source>
        <translation>frage die anderen Maschinen …</translation>
    </message>
    <message>
        <source>1 voter</source>
        <translation>1 Wähler</translation>
    </message>
    <message>
        <source>check that the machines are running, and check the network or tunnel to them</source>
        <translation>prüfen, ob die Maschinen laufen, und das Netzwerk oder den Tunnel zu ihnen prüfen</translation>
    </message>
    <message>
        <source>What to do: %1</source>
        <translation>Abhilfe: %1</translation>
    </message>
    <message>
        <source>redundancy was not recorded</source>
        <translation>Redundanz wurde nicht aufgezeichnet</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Headline</name>
    <message>
        <source>%1 was master</source>
        <translation>%1 war Master</translation>
    </message>
    <message>
        <source>%1 is master</source>
        <translation>%1 ist Master</translation>
    </message>
    <message>
        <source>%1 was master %2 ago</source>
        <translation>%1 war vor %2 Master</translation>
    </message>
    <message>
        <source>No answer for %1</source>
        <translation>Seit %1 keine Antwort</translation>
    </message>
    <message>
        <source>%1 is master according to %2</source>
        <translation>%1 ist laut %2 Master</translation>
    </message>
    <message>
        <source>NO MASTER REACHABLE</source>
        <translation>KEIN MASTER ERREICHBAR</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::KnownClusters</name>
    <message>
        <source>The desktop&apos;s keyring did not return the token: %1. Enter it again.</source>
        <translation>Der Schlüsselbund der Arbeitsumgebung hat das Token nicht herausgegeben: %1. Bitte erneut angeben.</translation>
    </message>
    <message>
        <source>The token was not saved: %1</source>
        <translation>Das Token wird nicht für das nächste Mal aufbewahrt: %1</translation>
    </message>
    <message numerus="yes">
        <source>%n lines were skipped; the first: %1</source>
        <translation>
            <numerusform>%n Zeile wurde ausgelassen; die erste: %1</numerusform>
            <numerusform>%n Zeilen wurden ausgelassen; die erste: %1</numerusform>
        </translation>
    </message>
    <message>
        <source>Open a journal</source>
        <translation>Journal öffnen</translation>
    </message>
    <message>
        <source>The admin&apos;s token was refused: %1</source>
        <translation>Das Admin-Token wurde abgelehnt: %1</translation>
    </message>
    <message>
        <source>This cluster also runs on %1. Enter its token.</source>
        <translation>Dieser Cluster läuft ebenfalls auf %1. Mit einem Token lässt er sich beobachten.</translation>
    </message>
    <message>
        <source>Remove a cluster</source>
        <translation>Cluster entfernen</translation>
    </message>
    <message>
        <source>Stop watching %1, and forget its addresses and token? The cluster itself is not affected.</source>
        <translation>%1 nicht mehr beobachten und Adressen und Token vergessen? Der Cluster selbst bleibt unberührt.</translation>
    </message>
    <message>
        <source>Remove</source>
        <translation>Entfernen</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::LanesWidget</name>
    <message>
        <source>No events yet</source>
        <translation>Noch keine Ereignisse</translation>
    </message>
    <message>
        <source>No cluster</source>
        <translation>Kein Cluster</translation>
    </message>
    <message>
        <source>term %1</source>
        <translation>Amtszeit %1</translation>
    </message>
    <message>
        <source>Timeline</source>
        <translation>Zeitachse</translation>
    </message>
    <message>
        <source>What each machine was doing over time. Plus and minus zoom, the arrow keys move, Ctrl with the arrow keys jumps from event to event, Escape returns to now.</source>
        <translation>Was jede Maschine im Lauf der Zeit tat. Plus und Minus zoomen, die Pfeiltasten verschieben, Strg mit den Pfeiltasten geht von Ereignis zu Ereignis, Escape kehrt zu jetzt zurück.</translation>
    </message>
    <message numerus="yes">
        <source>%n events</source>
        <translation>
            <numerusform>%n Ereignis</numerusform>
            <numerusform>%n Ereignisse</numerusform>
        </translation>
    </message>
    <message numerus="yes">
        <source>and %n more</source>
        <translation>
            <numerusform>und noch %n</numerusform>
            <numerusform>und noch %n</numerusform>
        </translation>
    </message>
    <message>
        <source>since %1, for %2</source>
        <translation>seit %1, für %2</translation>
    </message>
    <message>
        <source>Click or drag to see the cluster as it was</source>
        <translation>Klicken oder ziehen, um den Cluster in seinem früheren Zustand zu sehen</translation>
    </message>
    <message>
        <source>no service for %1</source>
        <translation>%1 ohne Dienst</translation>
    </message>
    <message>
        <source>no master reachable for %1</source>
        <translation>%1 lang kein Master erreichbar</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::LinkItem</name>
    <message>
        <source>, %1 % lost</source>
        <translation>, %1 % verloren</translation>
    </message>
    <message>
        <source>suspect: silent for a moment</source>
        <translation>verdächtig: einen Moment lang still</translation>
    </message>
    <message>
        <source>one way: %1 does not hear %2</source>
        <translation>einseitig: %1 hört %2 nicht</translation>
    </message>
    <message>
        <source>down</source>
        <translation>unterbrochen</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::LinkModel</name>
    <message>
        <source>%1 has not reported whether it hears %2</source>
        <translation>%1 hat nicht gemeldet, ob %2 gehört wird</translation>
    </message>
    <message>
        <source>%1 does not hear %2, but %2 hears %1</source>
        <translation>%1 hört %2 nicht, wird aber von dort gehört</translation>
    </message>
    <message>
        <source>%1 does not hear %2</source>
        <translation>%1 hört %2 nicht</translation>
    </message>
    <message>
        <source>%1 hears %2, round trip %3 ms</source>
        <translation>%1 hört %2, Umlaufzeit %3 ms</translation>
    </message>
    <message>
        <source>%1 hears %2</source>
        <translation>%1 hört %2</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Links</name>
    <message>
        <source>one way</source>
        <translation>einseitig</translation>
    </message>
    <message>
        <source>%1 % lost</source>
        <translation>%1 % verloren</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::LinksView</name>
    <message>
        <source>Legend</source>
        <translation>Legende</translation>
    </message>
    <message>
        <source>heard</source>
        <translation>gehört</translation>
    </message>
    <message>
        <source>slow or lossy</source>
        <translation>langsam oder verlustreich</translation>
    </message>
    <message>
        <source>silent for a moment</source>
        <translation>einen Moment lang still</translation>
    </message>
    <message>
        <source>one way: only the reverse works</source>
        <translation>einseitig: wird dort gehört, hört selbst nicht</translation>
    </message>
    <message>
        <source>not heard</source>
        <translation>nicht gehört</translation>
    </message>
    <message>
        <source>not reported</source>
        <translation>nicht gemeldet</translation>
    </message>
    <message>
        <source>Links: each row hears the columns</source>
        <translation>Verbindungen: jede Zeile hört die Spalten</translation>
    </message>
    <message>
        <source>No machine has reported its links yet.</source>
        <translation>Noch keine Maschine hat gemeldet, wen sie hört.</translation>
    </message>
    <message numerus="yes">
        <source>%n one way</source>
        <translation>
            <numerusform>%n einseitig</numerusform>
            <numerusform>%n einseitig</numerusform>
        </translation>
    </message>
    <message numerus="yes">
        <source>%n not heard</source>
        <translation>
            <numerusform>%n nicht gehört</numerusform>
            <numerusform>%n nicht gehört</numerusform>
        </translation>
    </message>
    <message numerus="yes">
        <source>%n slow, lossy or silent for a moment</source>
        <translation>
            <numerusform>%n langsam, verlustreich oder einen Moment lang still</numerusform>
            <numerusform>%n langsam, verlustreich oder einen Moment lang still</numerusform>
        </translation>
    </message>
    <message>
        <source>Every machine hears every other one</source>
        <translation>Jede Maschine hört jede andere</translation>
    </message>
    <message numerus="yes">
        <source>%n directions are healthy; %1</source>
        <translation>
            <numerusform>%n Richtung ist in Ordnung; %1</numerusform>
            <numerusform>%n Richtungen sind in Ordnung; %1</numerusform>
        </translation>
    </message>
    <message>
        <source>not heard (%1)</source>
        <translation>nicht gehört (%1)</translation>
    </message>
    <message>
        <source>%1 % lost</source>
        <translation>%1 % verloren</translation>
    </message>
    <message>
        <source>hears →</source>
        <translation>hört →</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::MachineItem</name>
    <message>
        <source>maintenance</source>
        <translation>Wartung</translation>
    </message>
    <message>
        <source>unhealthy</source>
        <translation>gestört</translation>
    </message>
    <message>
        <source>a driver is unhealthy</source>
        <translation>ein Treiber ist gestört</translation>
    </message>
    <message>
        <source>this monitor is connected to it</source>
        <translation>antwortet diesem Monitor</translation>
    </message>
    <message>
        <source>master</source>
        <translation>Master</translation>
    </message>
    <message>
        <source>master, not active yet</source>
        <translation>Master, noch nicht aktiv</translation>
    </message>
    <message>
        <source>this monitor</source>
        <translation>dieser Monitor</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::MachinePane</name>
    <message>
        <source>Machine</source>
        <translation>Maschine</translation>
    </message>
    <message>
        <source>Select a machine</source>
        <translation>Eine Maschine auswählen</translation>
    </message>
    <message>
        <source>state</source>
        <translation>Zustand</translation>
    </message>
    <message>
        <source>why master</source>
        <translation>warum Master</translation>
    </message>
    <message>
        <source>role</source>
        <translation>Rolle</translation>
    </message>
    <message>
        <source>term</source>
        <translation>Amtszeit</translation>
    </message>
    <message>
        <source>link</source>
        <translation>Verbindung</translation>
    </message>
    <message>
        <source>detail</source>
        <translation>Einzelheit</translation>
    </message>
    <message>
        <source>version</source>
        <translation>Version</translation>
    </message>
    <message>
        <source>RTT to peers</source>
        <translation>RTT zu anderen</translation>
    </message>
    <message>
        <source>Lease margin</source>
        <translation>Lease-Spielraum</translation>
    </message>
    <message>
        <source>Drivers</source>
        <translation>Treiber</translation>
    </message>
    <message>
        <source>Last events</source>
        <translation>Letzte Ereignisse</translation>
    </message>
    <message>
        <source>%1, lease %2 s of %3 s</source>
        <translation>%1, Lease %2 s von %3 s</translation>
    </message>
    <message>
        <source>%1, in maintenance</source>
        <translation>%1, in Wartung</translation>
    </message>
    <message>
        <source>(not seen yet)</source>
        <translation>(noch nicht gesehen)</translation>
    </message>
    <message>
        <source>%1, priority %2</source>
        <translation>%1, Priorität %2</translation>
    </message>
    <message>
        <source>%1, up %2</source>
        <translation>%1, läuft seit %2</translation>
    </message>
    <message>
        <source>guard</source>
        <translation>Wächter</translation>
    </message>
    <message>
        <source>fencer</source>
        <translation>Fencer</translation>
    </message>
    <message>
        <source>watchdog</source>
        <translation>Watchdog</translation>
    </message>
    <message>
        <source>service manager</source>
        <translation>Dienstverwaltung</translation>
    </message>
    <message>
        <source>maintenance</source>
        <translation>Wartung</translation>
    </message>
    <message>
        <source>fencing</source>
        <translation>Zwangsstopp</translation>
    </message>
    <message>
        <source>the guard does not respond</source>
        <translation>der Wächter antwortet nicht</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Machines</name>
    <message>
        <source>As measured by the machine that the monitor is connected to</source>
        <translation>Gemessen von der Maschine, die antwortet</translation>
    </message>
    <message>
        <source>(not seen yet)</source>
        <translation>(noch nicht gesehen)</translation>
    </message>
    <message>
        <source>%1 %</source>
        <translation>%1 %</translation>
    </message>
    <message>
        <source>%1 stopped</source>
        <translation>%1 gestoppt</translation>
    </message>
    <message>
        <source>%1 started</source>
        <translation>%1 gestartet</translation>
    </message>
    <message>
        <source>%1 of %2 started</source>
        <translation>%1 von %2 gestartet</translation>
    </message>
    <message>
        <source>%1, master</source>
        <translation>%1, Master</translation>
    </message>
    <message>
        <source>master</source>
        <translation>Master</translation>
    </message>
    <message>
        <source>%1: not ready</source>
        <translation>%1: nicht bereit</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::MachinesView</name>
    <message>
        <source>Filter machines</source>
        <translation>Maschinen filtern</translation>
    </message>
    <message>
        <source>Machines</source>
        <translation>Maschinen</translation>
    </message>
    <message>
        <source>Click to sort, drag to move, right-click to choose columns</source>
        <translation>Klicken sortiert, Ziehen verschiebt, die rechte Taste wählt Spalten</translation>
    </message>
    <message>
        <source>%1 of %2 machines</source>
        <translation>%1 von %2 Maschinen</translation>
    </message>
    <message>
        <source>1 machine</source>
        <translation>1 Maschine</translation>
    </message>
    <message numerus="yes">
        <source>%n machines</source>
        <translation>
            <numerusform>%n Maschine</numerusform>
            <numerusform>%n Maschinen</numerusform>
        </translation>
    </message>
    <message>
        <source>Fit widths</source>
        <translation>Breiten anpassen</translation>
    </message>
    <message>
        <source>Default columns</source>
        <translation>Übliche Spalten</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::MainWindow</name>
    <message>
        <source>clustd monitor</source>
        <translation>clustd-Monitor</translation>
    </message>
    <message>
        <source>&amp;Topology</source>
        <translation>&amp;Topologie</translation>
    </message>
    <message>
        <source>&amp;Machines</source>
        <translation>&amp;Maschinen</translation>
    </message>
    <message>
        <source>&amp;Cluster</source>
        <translation>&amp;Cluster</translation>
    </message>
    <message>
        <source>&amp;Add a cluster …</source>
        <translation>Cluster &amp;hinzufügen …</translation>
    </message>
    <message>
        <source>&amp;Open a journal …</source>
        <translation>&amp;Journal öffnen …</translation>
    </message>
    <message>
        <source>Open a journal</source>
        <translation>Journal öffnen</translation>
    </message>
    <message>
        <source>Journals (*.jsonl);;All files (*)</source>
        <translation>Journale (*.jsonl);;Alle Dateien (*)</translation>
    </message>
    <message>
        <source>&amp;Remove this cluster</source>
        <translation>Diesen Cluster &amp;entfernen</translation>
    </message>
    <message>
        <source>&amp;Save a picture …</source>
        <translation>Bild &amp;speichern …</translation>
    </message>
    <message>
        <source>Save a picture</source>
        <translation>Bild speichern</translation>
    </message>
    <message>
        <source>Pictures (*.png)</source>
        <translation>Bilder (*.png)</translation>
    </message>
    <message>
        <source>%1 could not be written</source>
        <translation>%1 konnte nicht geschrieben werden</translation>
    </message>
    <message>
        <source>&amp;Quit</source>
        <translation>&amp;Beenden</translation>
    </message>
    <message>
        <source>&amp;View</source>
        <translation>&amp;Ansicht</translation>
    </message>
    <message>
        <source>&amp;Fit the topology</source>
        <translation>Topologie &amp;einpassen</translation>
    </message>
    <message>
        <source>Zoom &amp;in</source>
        <translation>Ver&amp;größern</translation>
    </message>
    <message>
        <source>&amp;Details</source>
        <translation>E&amp;inzelheiten</translation>
    </message>
    <message>
        <source>Time&amp;line</source>
        <translation>&amp;Zeitachse</translation>
    </message>
    <message>
        <source>&amp;Actions</source>
        <translation>A&amp;ktionen</translation>
    </message>
    <message>
        <source>&amp;Switch over …</source>
        <translation>&amp;Umschalten …</translation>
    </message>
    <message>
        <source>&amp;Maintenance …</source>
        <translation>&amp;Wartung …</translation>
    </message>
    <message>
        <source>&amp;Pause …</source>
        <translation>&amp;Pause …</translation>
    </message>
    <message>
        <source>&amp;Resume …</source>
        <translation>&amp;Fortsetzen …</translation>
    </message>
    <message>
        <source>Back to &amp;now</source>
        <translation>Zurück zu &amp;jetzt</translation>
    </message>
    <message>
        <source>&amp;Settings</source>
        <translation>&amp;Einstellungen</translation>
    </message>
    <message>
        <source>&amp;Notifications …</source>
        <translation>&amp;Benachrichtigungen …</translation>
    </message>
    <message>
        <source>&amp;Help</source>
        <translation>&amp;Hilfe</translation>
    </message>
    <message>
        <source>&amp;Keys</source>
        <translation>&amp;Tasten</translation>
    </message>
    <message>
        <source>Keys</source>
        <translation>Tasten</translation>
    </message>
    <message>
        <source>&amp;About</source>
        <translation>&amp;Über</translation>
    </message>
    <message>
        <source>&lt;p&gt;&lt;b&gt;clustd monitor %1&lt;/b&gt;&lt;/p&gt;&lt;p&gt;Shows clustd clusters live. It connects as an observer and never votes.&lt;/p&gt;&lt;p&gt;MIT licence.&lt;/p&gt;</source>
        <translation>&lt;p&gt;&lt;b&gt;clustd-Monitor %1&lt;/b&gt;&lt;/p&gt;&lt;p&gt;Zeigt clustd-Cluster, wie sie sind. Er nimmt als Beobachter teil und wählt nie mit.&lt;/p&gt;&lt;p&gt;MIT-Lizenz.&lt;/p&gt;</translation>
    </message>
    <message>
        <source>connecting to %1 …</source>
        <translation>Verbindung zu %1 wird hergestellt …</translation>
    </message>
    <message>
        <source>out of date; trying %1</source>
        <translation>veraltet; Versuch mit %1</translation>
    </message>
    <message>
        <source>refused by %1</source>
        <translation>abgewiesen von %1</translation>
    </message>
    <message>
        <source>encrypted, as %1</source>
        <translation>verschlüsselt, als %1</translation>
    </message>
    <message numerus="yes">
        <source>journal %1, %n events</source>
        <translation>
            <numerusform>Journal %1, %n Ereignis</numerusform>
            <numerusform>Journal %1, %n Ereignisse</numerusform>
        </translation>
    </message>
    <message>
        <source>%1 – clustd monitor</source>
        <translation>%1 – clustd-Monitor</translation>
    </message>
    <message>
        <source>Actions need a live connection to a cluster</source>
        <translation>Aktionen erfordern eine Live-Verbindung zu einem Cluster</translation>
    </message>
    <message>
        <source>Done: %1</source>
        <translation>Erledigt: %1</translation>
    </message>
    <message>
        <source>&amp;Overview</source>
        <translation>&amp;Übersicht</translation>
    </message>
    <message>
        <source>Lin&amp;ks</source>
        <translation>&amp;Verbindungen</translation>
    </message>
    <message>
        <source>Cha&amp;rts</source>
        <translation>&amp;Diagramme</translation>
    </message>
    <message>
        <source>Zoom o&amp;ut</source>
        <translation>Ver&amp;kleinern</translation>
    </message>
    <message>
        <source>&amp;Clusters</source>
        <translation>C&amp;luster</translation>
    </message>
    <message>
        <source>&amp;Change address or token …</source>
        <translation>&amp;Adresse oder Token ändern …</translation>
    </message>
    <message>
        <source>&amp;Export events …</source>
        <translation>Ereignisse &amp;exportieren …</translation>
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
        <translation>Strg+0: alle Cluster; Enter öffnet einen
Strg+1 … Strg+4: Topologie, Maschinen, Verbindungen, Diagramme
Pfeiltasten: von Maschine zu Maschine; in der Zeitachse: verschieben
+ und -: Zoom; F: Topologie einpassen
Pos1, Ende: die ganze Zeitachse, zurück zu jetzt
Enter: zum Moment eines Ereignisses; W: warum es geschah
Rechts, Links: einen Vorgang auf- und zuklappen; Strg+C: Zeilen kopieren
Strg+F: suchen; Esc oder Strg+L: zurück zu jetzt</translation>
    </message>
    <message>
        <source>&amp;Theme</source>
        <translation>&amp;Farben</translation>
    </message>
    <message>
        <source>System default</source>
        <translation>Wie der Desktop</translation>
    </message>
    <message>
        <source>Light</source>
        <translation>Hell</translation>
    </message>
    <message>
        <source>Dark</source>
        <translation>Dunkel</translation>
    </message>
    <message>
        <source>&amp;Language</source>
        <translation>&amp;Sprache</translation>
    </message>
    <message>
        <source>The language changes when the monitor is started again</source>
        <translation>Die Sprache ändert sich, wenn der Monitor neu gestartet wird</translation>
    </message>
    <message>
        <source>live through %1 (%2)</source>
        <translation>live über %1 (%2)</translation>
    </message>
    <message>
        <source>Problems of %1</source>
        <translation>Probleme von %1</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Margin</name>
    <message>
        <source>can lose no more machines</source>
        <translation>keine weitere Maschine darf ausfallen</translation>
    </message>
    <message>
        <source>can lose 1 more machine</source>
        <translation>1 weitere Maschine darf ausfallen</translation>
    </message>
    <message>
        <source>can lose %1 more machines</source>
        <translation>%1 weitere Maschinen dürfen ausfallen</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::NoticesDialog</name>
    <message>
        <source>Notifications</source>
        <translation>Benachrichtigungen</translation>
    </message>
    <message>
        <source>Notify me when</source>
        <translation>Auf dem Desktop melden, wenn</translation>
    </message>
    <message>
        <source>the &amp;master is lost or changes</source>
        <translation>der &amp;Master verloren geht oder wechselt</translation>
    </message>
    <message>
        <source>the &amp;quorum is lost or comes back</source>
        <translation>das &amp;Quorum verloren geht oder wiederkehrt</translation>
    </message>
    <message>
        <source>there is an &amp;alarm</source>
        <translation>ein &amp;Alarm vorliegt</translation>
    </message>
    <message>
        <source>a &amp;service is unhealthy</source>
        <translation>ein &amp;Dienst gestört ist</translation>
    </message>
    <message>
        <source>a &amp;link goes down</source>
        <translation>eine &amp;Verbindung unterbrochen wird</translation>
    </message>
    <message>
        <source>but &amp;not from</source>
        <translation>aber &amp;nicht von</translation>
    </message>
    <message>
        <source>Quiet from</source>
        <translation>Ruhe von</translation>
    </message>
    <message>
        <source>Quiet until</source>
        <translation>Ruhe bis</translation>
    </message>
    <message>
        <source>to</source>
        <translation>bis</translation>
    </message>
    <message>
        <source>a cluster becomes unreac&amp;hable, or reachable again</source>
        <translation>nichts mehr von einem Cluster zu &amp;hören ist oder wieder etwas</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Order</name>
    <message>
        <source>by %1</source>
        <translation>von %1</translation>
    </message>
    <message>
        <source>%1 left</source>
        <translation>noch %1</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Overview</name>
    <message>
        <source>no master</source>
        <translation>kein Master</translation>
    </message>
    <message>
        <source>no master since %1</source>
        <translation>kein Master seit %1</translation>
    </message>
    <message>
        <source>%1 is master</source>
        <translation>%1 ist Master</translation>
    </message>
    <message>
        <source>%1 is master since %2</source>
        <translation>%1 ist Master seit %2</translation>
    </message>
    <message>
        <source>no majority</source>
        <translation>keine Mehrheit</translation>
    </message>
    <message>
        <source>%1 of %2 voters reachable</source>
        <translation>%1 von %2 Wählern erreichbar</translation>
    </message>
    <message>
        <source>connecting …</source>
        <translation>Verbindung wird hergestellt …</translation>
    </message>
    <message>
        <source>Out of date since %1</source>
        <translation>Veraltet seit %1</translation>
    </message>
    <message>
        <source>Refused</source>
        <translation>Abgewiesen</translation>
    </message>
    <message>
        <source>waiting for the desktop&apos;s keyring</source>
        <translation>wartet auf den Schlüsselbund der Arbeitsumgebung</translation>
    </message>
    <message>
        <source>The token is missing</source>
        <translation>Das Token fehlt</translation>
    </message>
    <message>
        <source>the keyring may ask for a password</source>
        <translation>er soll das Token herausgeben; vielleicht fragt er nach einem Passwort</translation>
    </message>
    <message>
        <source>open it to enter the token</source>
        <translation>öffnen, um das Token anzugeben</translation>
    </message>
    <message>
        <source>journal, 1 event</source>
        <translation>Journal, 1 Ereignis</translation>
    </message>
    <message>
        <source>journal, %1 events</source>
        <translation>Journal, %1 Ereignisse</translation>
    </message>
    <message>
        <source>from %1 to %2</source>
        <translation>von %1 bis %2</translation>
    </message>
    <message>
        <source>last known: %1</source>
        <translation>zuletzt bekannt: %1</translation>
    </message>
    <message>
        <source>waiting for the keyring</source>
        <translation>wartet auf den Schlüsselbund</translation>
    </message>
    <message>
        <source>token missing</source>
        <translation>Token fehlt</translation>
    </message>
    <message>
        <source>refused</source>
        <translation>abgewiesen</translation>
    </message>
    <message>
        <source>out of date</source>
        <translation>veraltet</translation>
    </message>
    <message>
        <source>connecting</source>
        <translation>verbindet</translation>
    </message>
    <message>
        <source>Journals</source>
        <translation>Journale</translation>
    </message>
    <message>
        <source>No cluster yet</source>
        <translation>Noch kein Cluster</translation>
    </message>
    <message>
        <source>no clusters added</source>
        <translation>kein Cluster wird beobachtet</translation>
    </message>
    <message>
        <source>a cluster&apos;s state, its master and its history will be shown here</source>
        <translation>hier erscheinen Zustand, Master und Vergangenheit eines Clusters</translation>
    </message>
    <message>
        <source>Waiting for the desktop&apos;s keyring</source>
        <translation>Warten auf den Schlüsselbund der Arbeitsumgebung</translation>
    </message>
    <message>
        <source>The cluster needs attention now</source>
        <translation>Der Cluster braucht Hilfe</translation>
    </message>
    <message>
        <source>1 of %1 clusters needs attention now</source>
        <translation>1 von %1 Clustern braucht Hilfe</translation>
    </message>
    <message>
        <source>%1 of %2 clusters need attention now</source>
        <translation>%1 von %2 Clustern brauchen Hilfe</translation>
    </message>
    <message>
        <source>The cluster has warnings</source>
        <translation>Der Cluster braucht einen Blick</translation>
    </message>
    <message>
        <source>1 of %1 clusters has warnings</source>
        <translation>1 von %1 Clustern braucht einen Blick</translation>
    </message>
    <message>
        <source>%1 of %2 clusters have warnings</source>
        <translation>%1 von %2 Clustern brauchen einen Blick</translation>
    </message>
    <message>
        <source>Connecting …</source>
        <translation>Verbindung wird hergestellt</translation>
    </message>
    <message>
        <source>The cluster is unreachable</source>
        <translation>Der Cluster ist nicht zu hören</translation>
    </message>
    <message>
        <source>1 of %1 clusters is unreachable</source>
        <translation>1 von %1 Clustern ist nicht zu hören</translation>
    </message>
    <message>
        <source>%1 of %2 clusters are unreachable</source>
        <translation>%1 von %2 Clustern sind nicht zu hören</translation>
    </message>
    <message>
        <source>The cluster is healthy</source>
        <translation>Dem Cluster geht es gut</translation>
    </message>
    <message>
        <source>All %1 clusters are healthy</source>
        <translation>Allen %1 Clustern geht es gut</translation>
    </message>
    <message>
        <source>each has a master; nothing to do</source>
        <translation>jeder hat seinen Master; nichts ist zu tun</translation>
    </message>
    <message>
        <source>keyring …</source>
        <translation>Schlüsselbund …</translation>
    </message>
    <message>
        <source>1 needs attention now</source>
        <translation>1 braucht Hilfe</translation>
    </message>
    <message>
        <source>%1 need attention now</source>
        <translation>%1 brauchen Hilfe</translation>
    </message>
    <message>
        <source>1 with warnings</source>
        <translation>1 braucht einen Blick</translation>
    </message>
    <message>
        <source>%1 with warnings</source>
        <translation>%1 brauchen einen Blick</translation>
    </message>
    <message>
        <source>1 unreachable</source>
        <translation>1 nicht zu hören</translation>
    </message>
    <message>
        <source>%1 unreachable</source>
        <translation>%1 nicht zu hören</translation>
    </message>
    <message>
        <source>all healthy</source>
        <translation>allen geht es gut</translation>
    </message>
    <message>
        <source>unreachable</source>
        <translation>nicht zu hören</translation>
    </message>
    <message>
        <source>not watched</source>
        <translation>nicht beobachtet</translation>
    </message>
    <message>
        <source>the other machines may have a master</source>
        <translation>die anderen haben vielleicht einen Master</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::OverviewView</name>
    <message>
        <source>All clusters</source>
        <translation>Alle Cluster</translation>
    </message>
    <message>
        <source>Enter any machine of a cluster to see all of it.</source>
        <translation>Nennen Sie irgendeine Maschine eines Clusters, und Sie sehen ihn ganz.</translation>
    </message>
    <message>
        <source>Add a cluster …</source>
        <translation>Cluster hinzufügen …</translation>
    </message>
    <message>
        <source>Open a journal …</source>
        <translation>Journal öffnen …</translation>
    </message>
    <message>
        <source>Open %1</source>
        <translation>%1 öffnen</translation>
    </message>
    <message>
        <source>Remove %1</source>
        <translation>%1 entfernen</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::ServiceWords</name>
    <message>
        <source>virtual IP %1 on %2</source>
        <translation>virtuelle IP %1 auf %2</translation>
    </message>
    <message>
        <source>virtual IP %1</source>
        <translation>virtuelle IP %1</translation>
    </message>
    <message>
        <source>asynchronous replication</source>
        <translation>asynchrone Replikation</translation>
    </message>
    <message>
        <source>synchronous replication (not in effect yet)</source>
        <translation>synchrone Replikation (noch nicht wirksam)</translation>
    </message>
    <message>
        <source>synchronous replication</source>
        <translation>synchrone Replikation</translation>
    </message>
    <message>
        <source>primary</source>
        <translation>Primärserver</translation>
    </message>
    <message>
        <source>replica, %1 MB behind</source>
        <translation>Replikat, %1 MB Rückstand</translation>
    </message>
    <message>
        <source>replica</source>
        <translation>Replikat</translation>
    </message>
    <message>
        <source>copying the data: %1 %</source>
        <translation>kopiert die Daten: %1 %</translation>
    </message>
    <message>
        <source>copying the data</source>
        <translation>kopiert die Daten</translation>
    </message>
    <message>
        <source>unreachable since %1</source>
        <translation>unerreichbar seit %1</translation>
    </message>
    <message>
        <source>unhealthy</source>
        <translation>gestört</translation>
    </message>
    <message>
        <source>not serving</source>
        <translation>ohne Dienst</translation>
    </message>
    <message>
        <source>joining</source>
        <translation>tritt bei</translation>
    </message>
    <message>
        <source>lagging</source>
        <translation>im Rückstand</translation>
    </message>
    <message>
        <source>warning</source>
        <translation>Warnung</translation>
    </message>
    <message>
        <source>healthy</source>
        <translation>gesund</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Sidebar</name>
    <message>
        <source>CLUSTERS</source>
        <translation>CLUSTER</translation>
    </message>
    <message>
        <source>Clusters</source>
        <translation>Cluster</translation>
    </message>
    <message>
        <source>Add a cluster …</source>
        <translation>Cluster hinzufügen …</translation>
    </message>
    <message>
        <source>Remove %1</source>
        <translation>%1 entfernen</translation>
    </message>
    <message numerus="yes">
        <source>journal, %n events</source>
        <translation>
            <numerusform>Journal, %n Ereignis</numerusform>
            <numerusform>Journal, %n Ereignisse</numerusform>
        </translation>
    </message>
    <message>
        <source>connecting …</source>
        <translation>Verbindung wird hergestellt …</translation>
    </message>
    <message>
        <source>not connected</source>
        <translation>nicht verbunden</translation>
    </message>
    <message>
        <source>refused</source>
        <translation>abgewiesen</translation>
    </message>
    <message>
        <source>naive</source>
        <translation>naiv</translation>
    </message>
    <message>
        <source>can lose %1</source>
        <translation>%1 entbehrlich</translation>
    </message>
    <message>
        <source>Overview</source>
        <translation>Übersicht</translation>
    </message>
    <message>
        <source>Change address or token …</source>
        <translation>Adresse oder Token ändern …</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::SparklineLabel</name>
    <message>
        <source>no measurements yet</source>
        <translation>noch nichts gemessen</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Theme</name>
    <message>
        <source>starting</source>
        <translation>startet</translation>
    </message>
    <message>
        <source>follower</source>
        <translation>Folger</translation>
    </message>
    <message>
        <source>candidate</source>
        <translation>Kandidat</translation>
    </message>
    <message>
        <source>promoting</source>
        <translation>wird Master</translation>
    </message>
    <message>
        <source>active</source>
        <translation>aktiv</translation>
    </message>
    <message>
        <source>demoting</source>
        <translation>gibt Master ab</translation>
    </message>
    <message>
        <source>fencing</source>
        <translation>Zwangsstopp</translation>
    </message>
    <message>
        <source>suspended</source>
        <translation>angehalten</translation>
    </message>
    <message>
        <source>maintenance</source>
        <translation>Wartung</translation>
    </message>
    <message>
        <source>unreachable</source>
        <translation>nicht erreichbar</translation>
    </message>
    <message>
        <source>voter</source>
        <translation>Wähler</translation>
    </message>
    <message>
        <source>witness</source>
        <translation>Zeuge</translation>
    </message>
    <message>
        <source>standby</source>
        <translation>Reserve</translation>
    </message>
    <message>
        <source>reporting machine</source>
        <translation>meldende Maschine</translation>
    </message>
    <message>
        <source>up</source>
        <translation>verbunden</translation>
    </message>
    <message>
        <source>suspect</source>
        <translation>verdächtig</translation>
    </message>
    <message>
        <source>down</source>
        <translation>unterbrochen</translation>
    </message>
    <message>
        <source>refused</source>
        <translation>abgewiesen</translation>
    </message>
    <message>
        <source>not seen yet</source>
        <translation>noch nichts gehört</translation>
    </message>
    <message>
        <source>down or unreachable</source>
        <translation>unterbrochen oder nicht gehört</translation>
    </message>
    <message>
        <source>stopped</source>
        <translation>gestoppt</translation>
    </message>
    <message>
        <source>started</source>
        <translation>gestartet</translation>
    </message>
    <message>
        <source>promoted</source>
        <translation>hochgestuft</translation>
    </message>
    <message>
        <source>stopping</source>
        <translation>stoppt</translation>
    </message>
    <message>
        <source>failed</source>
        <translation>fehlgeschlagen</translation>
    </message>
    <message>
        <source>election by quorum</source>
        <translation>Wahl durch Quorum</translation>
    </message>
    <message>
        <source>naive election: split brain is possible</source>
        <translation>naive Wahl: Split-Brain ist möglich</translation>
    </message>
    <message>
        <source>%1 ms</source>
        <translation>%1 ms</translation>
    </message>
    <message>
        <source>%1 s</source>
        <translation>%1 s</translation>
    </message>
    <message>
        <source>%1 min %2 s</source>
        <translation>%1 min %2 s</translation>
    </message>
    <message>
        <source>%1 h %2 min</source>
        <translation>%1 h %2 min</translation>
    </message>
    <message>
        <source>%1 d %2 h</source>
        <translation>%1 d %2 h</translation>
    </message>
    <message>
        <source>etcd decides</source>
        <translation>etcd entscheidet</translation>
    </message>
    <message>
        <source>DEGRADED</source>
        <translation>BEEINTRÄCHTIGT</translation>
    </message>
    <message>
        <source>PAUSED</source>
        <translation>PAUSIERT</translation>
    </message>
    <message>
        <source>STARTING</source>
        <translation>STARTET</translation>
    </message>
    <message>
        <source>STOPPING</source>
        <translation>STOPPT</translation>
    </message>
    <message>
        <source>NOT SERVED</source>
        <translation>DIENST AUSGEFALLEN</translation>
    </message>
    <message>
        <source>NO QUORUM</source>
        <translation>KEIN QUORUM</translation>
    </message>
    <message>
        <source>NO MASTER</source>
        <translation>KEIN MASTER</translation>
    </message>
    <message>
        <source>not served</source>
        <translation>Dienst ausgefallen</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::TimelineView</name>
    <message>
        <source>Timeline</source>
        <translation>Zeitachse</translation>
    </message>
    <message>
        <source>Visible period</source>
        <translation>Gezeigter Zeitraum</translation>
    </message>
    <message>
        <source>Length of the visible period</source>
        <translation>Wie viel Zeit gezeigt wird</translation>
    </message>
    <message>
        <source>last 10 min</source>
        <translation>letzte 10 min</translation>
    </message>
    <message>
        <source>last 60 min</source>
        <translation>letzte 60 min</translation>
    </message>
    <message>
        <source>last 24 h</source>
        <translation>letzte 24 h</translation>
    </message>
    <message>
        <source>last 7 d</source>
        <translation>letzte 7 d</translation>
    </message>
    <message>
        <source>all</source>
        <translation>alles</translation>
    </message>
    <message>
        <source>Search events</source>
        <translation>Ereignisse suchen</translation>
    </message>
    <message>
        <source>Search machine, event and text (Ctrl+F)</source>
        <translation>Wörter der Maschine, des Ereignisses oder seines Textes (Strg+F)</translation>
    </message>
    <message>
        <source>Which events are shown</source>
        <translation>Welche Ereignisse gezeigt werden</translation>
    </message>
    <message>
        <source>Who is master</source>
        <translation>Wer Master ist</translation>
    </message>
    <message>
        <source>Links</source>
        <translation>Verbindungen</translation>
    </message>
    <message>
        <source>Drivers and services</source>
        <translation>Treiber und Dienste</translation>
    </message>
    <message>
        <source>Operator actions</source>
        <translation>Was Menschen verlangten</translation>
    </message>
    <message>
        <source>Alarms</source>
        <translation>Alarme</translation>
    </message>
    <message>
        <source>Machine starts and stops</source>
        <translation>Starts und Enden von Maschinen</translation>
    </message>
    <message>
        <source>Everything</source>
        <translation>Auch das Kleinste</translation>
    </message>
    <message>
        <source>Informational and above</source>
        <translation>Wissenswertes</translation>
    </message>
    <message>
        <source>Warnings and above</source>
        <translation>Warnungen und Schwereres</translation>
    </message>
    <message>
        <source>Only service interruptions</source>
        <translation>Nur was den Dienst anhielt</translation>
    </message>
    <message>
        <source>Only the chosen machine</source>
        <translation>Nur die gewählte Maschine</translation>
    </message>
    <message>
        <source>Only the visible period</source>
        <translation>Nur der gezeigte Zeitraum</translation>
    </message>
    <message>
        <source>Show all</source>
        <translation>Alle anzeigen</translation>
    </message>
    <message>
        <source>Filter ▾</source>
        <translation>Filter ▾</translation>
    </message>
    <message>
        <source>Filter (%1) ▾</source>
        <translation>Filter (%1) ▾</translation>
    </message>
    <message>
        <source>Filter: all kinds of events are shown</source>
        <translation>Filter: alle Arten von Ereignissen werden gezeigt</translation>
    </message>
    <message>
        <source>Filter: some events are hidden</source>
        <translation>Filter: einige Ereignisse sind ausgeblendet</translation>
    </message>
    <message>
        <source>1 event</source>
        <translation>1 Ereignis</translation>
    </message>
    <message>
        <source>%1 events</source>
        <translation>%1 Ereignisse</translation>
    </message>
    <message>
        <source>%1 of %2 events</source>
        <translation>%1 von %2 Ereignissen</translation>
    </message>
    <message>
        <source>end</source>
        <translation>Ende</translation>
    </message>
    <message>
        <source>live</source>
        <translation>live</translation>
    </message>
    <message>
        <source>The end of the journal is shown</source>
        <translation>Das Ende des Journals wird gezeigt</translation>
    </message>
    <message>
        <source>Go to the end of the journal (Escape)</source>
        <translation>Zum Ende des Journals gehen (Escape)</translation>
    </message>
    <message>
        <source>Showing live data</source>
        <translation>Die Gegenwart wird gezeigt und läuft weiter</translation>
    </message>
    <message>
        <source>Not connected: showing the last known state</source>
        <translation>Nicht verbunden: dies ist der zuletzt gehörte Stand</translation>
    </message>
    <message>
        <source>Return to now (Escape)</source>
        <translation>Zu jetzt zurückkehren (Escape)</translation>
    </message>
    <message>
        <source>as it was at %1</source>
        <translation>Stand von %1</translation>
    </message>
    <message>
        <source>Group events into incidents</source>
        <translation>Ereignisse zu Vorgängen zusammenfassen</translation>
    </message>
    <message>
        <source>Export events</source>
        <translation>Ereignisse exportieren</translation>
    </message>
    <message>
        <source>Journals, to be opened again (*.jsonl)</source>
        <translation>Journale, die sich wieder öffnen lassen (*.jsonl)</translation>
    </message>
    <message>
        <source>Tables (*.csv)</source>
        <translation>Tabellen (*.csv)</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::TokenFields</name>
    <message>
        <source>Token file</source>
        <translation>Tokendatei</translation>
    </message>
    <message>
        <source>Browse …</source>
        <translation>Durchsuchen …</translation>
    </message>
    <message>
        <source>Token &amp;file</source>
        <translation>Token&amp;datei</translation>
    </message>
    <message>
        <source>Token</source>
        <translation>Token</translation>
    </message>
    <message>
        <source>or the &amp;token itself</source>
        <translation>oder das &amp;Token selbst</translation>
    </message>
    <message>
        <source>no token given</source>
        <translation>kein Token angegeben</translation>
    </message>
    <message>
        <source>created by: clustd token %1 NAME</source>
        <translation>erzeugt mit: clustd token %1 NAME</translation>
    </message>
    <message>
        <source>an admin creates one with: clustd token %1 NAME</source>
        <translation>ein Admin erzeugt eines mit: clustd token %1 NAME</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::TopologyView</name>
    <message>
        <source>Topology</source>
        <translation>Topologie</translation>
    </message>
    <message>
        <source>lease %1 s of %2 s</source>
        <translation>Lease %1 s von %2 s</translation>
    </message>
    <message>
        <source>No cluster</source>
        <translation>Kein Cluster</translation>
    </message>
    <message>
        <source>Connecting …</source>
        <translation>Verbindung wird hergestellt …</translation>
    </message>
    <message>
        <source>No data for this moment</source>
        <translation>Über diesen Zeitpunkt ist nichts bekannt</translation>
    </message>
    <message numerus="yes">
        <source>%n healthy or less urgent links are hidden; select a machine to see its own</source>
        <translation>
            <numerusform>%n gesunde oder weniger dringende Verbindung ist nicht gezeichnet; eine Maschine wählen, um deren Verbindungen zu sehen</numerusform>
            <numerusform>%n gesunde oder weniger dringende Verbindungen sind nicht gezeichnet; eine Maschine wählen, um deren Verbindungen zu sehen</numerusform>
        </translation>
    </message>
</context>
<context>
    <name>clustd::monitor::Tray</name>
    <message>
        <source>Open the monitor</source>
        <translation>Den Monitor öffnen</translation>
    </message>
    <message>
        <source>Quit</source>
        <translation>Beenden</translation>
    </message>
    <message>
        <source>clustd monitor</source>
        <translation>clustd-Monitor</translation>
    </message>
    <message>
        <source>%1: %2 is master</source>
        <translation>%1: %2 ist Master</translation>
    </message>
    <message>
        <source>%1: the master is lost</source>
        <translation>%1: der Master ist verloren</translation>
    </message>
    <message>
        <source>%1: %2 lost the quorum</source>
        <translation>%1: %2 hat das Quorum verloren</translation>
    </message>
    <message>
        <source>%1: %2 has a quorum again</source>
        <translation>%1: %2 hat wieder ein Quorum</translation>
    </message>
    <message>
        <source>%1: alarm on %2</source>
        <translation>%1: Alarm auf %2</translation>
    </message>
    <message>
        <source>%1: %2 is unhealthy</source>
        <translation>%1: %2 ist gestört</translation>
    </message>
    <message>
        <source>%1: a link of %2 is down</source>
        <translation>%1: eine Verbindung von %2 ist unterbrochen</translation>
    </message>
    <message>
        <source>%1: reachable again</source>
        <translation>%1: wieder zu hören</translation>
    </message>
    <message>
        <source>%1 responds again after %2.</source>
        <translation>%1 antwortet, nach %2 ohne ein Wort.</translation>
    </message>
    <message>
        <source>%1: unreachable</source>
        <translation>%1: nichts mehr zu hören</translation>
    </message>
    <message>
        <source>No machine has responded for %1: the monitor shows old data. %2</source>
        <translation>Seit %1 antwortet keine Maschine: Die Anzeige ist veraltet. %2</translation>
    </message>
    <message>
        <source>%1 no longer hears %2</source>
        <translation>%1 hört %2 nicht mehr</translation>
    </message>
    <message>
        <source>The monitor keeps running in the tray. Use its icon&apos;s menu to quit.</source>
        <translation>Der Monitor beobachtet im Systembereich weiter. Beenden lässt er sich im Menü seines Symbols.</translation>
    </message>
</context>
<context>
    <name>clustd::monitor::WhyPane</name>
    <message>
        <source>Close (Escape)</source>
        <translation>Schließen (Escape)</translation>
    </message>
    <message>
        <source>Close</source>
        <translation>Schließen</translation>
    </message>
    <message>
        <source>Why it happened</source>
        <translation>Warum es geschah</translation>
    </message>
    <message>
        <source>This is the first known cause.</source>
        <translation>Dies ist die erste bekannte Ursache.</translation>
    </message>
    <message>
        <source>This is the first cause: %1 asked for it.</source>
        <translation>Dies ist die erste Ursache: %1 hat es angefordert.</translation>
    </message>
    <message>
        <source>This is the first known cause. %1 may know more: check its power and network, and &apos;journalctl -u clustd&apos; there.</source>
        <translation>Dies ist die erste bekannte Ursache. %1 weiß vielleicht mehr: Prüfen Sie dort Strom und Netz sowie „journalctl -u clustd“.</translation>
    </message>
    <message>
        <source>This is the first known cause. The log of the service on %1 may tell more.</source>
        <translation>Dies ist die erste bekannte Ursache. Das Protokoll des Dienstes auf %1 sagt vielleicht mehr.</translation>
    </message>
    <message>
        <source>because of %1</source>
        <translation>wegen %1</translation>
    </message>
    <message>
        <source>Why: %1</source>
        <translation>Warum: %1</translation>
    </message>
</context>
</TS>
