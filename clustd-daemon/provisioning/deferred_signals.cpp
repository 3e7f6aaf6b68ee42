#include "provisioning/deferred_signals.h"

namespace clustd::provisioning {

namespace {

volatile std::sig_atomic_t s_isInterrupted = 0;
int s_deferrals = 0;

void recordSignal(int number)
{
    // SIGPIPE may come from a connection to another machine, and asks nothing to stop.
    if (number != SIGPIPE)
        s_isInterrupted = 1;
}

} // namespace

DeferredSignals::DeferredSignals()
{
    ++s_deferrals;
    struct sigaction action = {};
    action.sa_handler = recordSignal;
    action.sa_flags = SA_RESTART;
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
        ::sigaction(kSignals[i], nullptr, &m_previous[i]);
        if (m_previous[i].sa_handler != SIG_IGN) // As under nohup.
            ::sigaction(kSignals[i], &action, nullptr);
    }
}

DeferredSignals::~DeferredSignals()
{
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
        // Qt ignores SIGPIPE from its first write on, and relies on that.
        struct sigaction present = {};
        ::sigaction(kSignals[i], nullptr, &present);
        if (present.sa_handler == recordSignal)
            ::sigaction(kSignals[i], &m_previous[i], nullptr);
    }
    if (--s_deferrals == 0)
        s_isInterrupted = 0;
}

bool DeferredSignals::isInterrupted()
{
    return s_isInterrupted != 0;
}

} // namespace clustd::provisioning
