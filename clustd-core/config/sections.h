#pragma once

#include "config/config.h"
#include "config/config_loader.h"
#include "config/host.h"
#include "util/words.h"
#include "yaml/section.h"

/// Inside of the loader: one function for each part of the file. Each takes the keys of its own
/// section into the Config and reports what is wrong with one key alone; what concerns several keys
/// is config_checks's.
namespace clustd::config {

using yaml::elementText;
using yaml::Reading;
using yaml::Section;
using yaml::subsection;
using yaml::YamlNode;

void readServer(const Section &top, LoadOptions options, Config &config, Reading &reading);
void readCluster(const Section &top, const Host &host, Config &config, Reading &reading);

/// An entry of `cluster.machines`; a faulty one has no URI.
struct Listed
{
    Machine machine;
    bool hasRole = false; ///< This machine's role is written there
    int line = 0;
};
/// Fills in who this machine is and which are the others: `cluster.id` and, where they follow from
/// its entry, its address, role and priority. To be called when the rest of `server` and `cluster`
/// was read.
void findSelf(std::vector<Listed> listed, const Section &cluster, const Host &host, Config &config,
    Reading &reading);
/// Names this machine where machines find each other through etcd, and the file lists none.
void nameSelf(const Section &cluster, const Host &host, Config &config, Reading &reading);
void readEtcd(const Section &cluster, Config &config, Reading &reading);
/// `cluster.prefer` and `avoid`. To be called when this machine and the others are known.
void readPreference(const Section &cluster, Config &config, Reading &reading);
void readTiming(const Section &top, Config &config, Reading &reading);
/// last_resort, watchdog, state_dir, access, log.
void readOperation(const Section &top, Config &config, Reading &reading);
void readNotify(const Section &top, Config &config, Reading &reading);
void readHttp(const Section &top, Config &config, Reading &reading);

} // namespace clustd::config
