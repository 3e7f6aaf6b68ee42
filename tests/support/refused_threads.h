#pragma once

#include <QtGlobal>

#include <pthread.h>

namespace clustd::test {

/// While it exists, no thread can be started, as at the limit of tasks: no stack fits into memory.
class RefusedThreads
{
public:
    RefusedThreads()
    {
        pthread_attr_t huge;
        ::pthread_getattr_default_np(&m_before);
        ::pthread_attr_init(&huge);
        ::pthread_attr_setstacksize(&huge, std::size_t(1) << 60);
        ::pthread_setattr_default_np(&huge);
        ::pthread_attr_destroy(&huge);
    }
    ~RefusedThreads()
    {
        ::pthread_setattr_default_np(&m_before);
        ::pthread_attr_destroy(&m_before);
    }
    Q_DISABLE_COPY_MOVE(RefusedThreads)

private:
    pthread_attr_t m_before{};
};

} // namespace clustd::test
