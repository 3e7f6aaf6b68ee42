<?xml version="1.0" encoding="UTF-8"?>
<component type="desktop-application">
  <id>io.clustd.monitor</id>
  <metadata_license>MIT</metadata_license>
  <project_license>MIT</project_license>
  <name>clustd monitor</name>
  <summary>See which machine of a cluster is master, live</summary>
  <description>
    <p>For clusters of clustd, which runs a service on exactly one of several machines. The monitor shows them live: who is master and why, how many more machines may fail, which machines hear each other, and what happened when.</p>
    <ul>
      <li>Topology, table of machines, matrix of links, charts</li>
      <li>A timeline with search, zoom and replay</li>
      <li>Switchover, maintenance and pause, with an admin's token and a preview of what will happen</li>
    </ul>
  </description>
  <launchable type="desktop-id">clustd-monitor.desktop</launchable>
  <provides>
    <binary>clustd-monitor</binary>
  </provides>
  <categories>
    <category>System</category>
    <category>Monitor</category>
  </categories>
  <content_rating type="oars-1.1"/>
  <releases>
    <release version="0.11.0" date="2027-01-09"/>
    <release version="0.10.0" date="2027-01-03"/>
  </releases>
</component>
