#include "control/slow_link.h"

#include "election/timing.h"
#include "util/duration_text.h"

#include <chrono>
#include <initializer_list>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

Duration failoverWithinFor(Duration roundTrip)
{
    for (const Duration within : std::initializer_list<Duration>{
             500ms, 1s, 2s, 3s, 4s, 5s, 6s, 8s, 10s, 15s, 20s, 30s, 45s}) {
        if (election::Timing::deriveForQuorum(within).roundTripMax() >= roundTrip + roundTrip / 10)
            return within;
    }
    return 60s;
}

QString slowLinkAdvice(Duration roundTrip)
{
    return u"set 'failover_within: %1' on every machine, and restart clustd on one machine at a "
           u"time, the master last"_s.arg(durationText(failoverWithinFor(roundTrip)));
}

} // namespace clustd::control
