#include "provisioning/deferred_signals.h"

namespace clustd::provisioning {

namespace {

volatile std::sig_atomic_t s_isInterrupted = 0;
int s_nestingDepth = 0;

void recordSignal(int number)
{
    // Do not treat SIGPIPE as a request to stop. It may only mean that a connection to another
    // machine has closed.
    if (number != SIGPIPE)
        s_isInterrupted = 1;
}

} // namespace

DeferredSignals::DeferredSignals()
{
    ++s_nestingDepth;
    struct sigaction action = {};
    action.sa_handler = recordSignal;
    action.sa_flags = SA_RESTART;
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
        ::sigaction(kSignals[i], nullptr, &m_previousActions[i]);
        // An ignored signal, as under nohup, stays ignored.
        if (m_previousActions[i].sa_handler != SIG_IGN)
            ::sigaction(kSignals[i], &action, nullptr);
    }
}

DeferredSignals::~DeferredSignals()
{
    for (std::size_t i = 0; i < kSignals.size(); ++i) {
        // Restore the previous handler only if recordSignal() is still installed. Qt may have set
        // SIGPIPE to SIG_IGN meanwhile, on its first write, and it relies on that setting.
        struct sigaction current = {};
        ::sigaction(kSignals[i], nullptr, &current);
        if (current.sa_handler == recordSignal)
            ::sigaction(kSignals[i], &m_previousActions[i], nullptr);
    }
    if (--s_nestingDepth == 0)
        s_isInterrupted = 0;
}

bool DeferredSignals::isInterrupted()
{
    return s_isInterrupted != 0;
}

} // namespace clustd::provisioning
