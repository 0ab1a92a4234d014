import { grouping } from './alerts'
import { usePoll } from './poll'
import { api } from './replica'
import { isWatcher } from './watcher'

/** Asks for what the headline of every view needs. */
export function useCluster() {
  const status = usePoll('status', 1000, o => api.admin.status({}, o))
  return {
    status,
    members: usePoll(isWatcher(status.value) ? null : 'members', 1000, o => api.members.listMembers({}, o)),
    layers: usePoll('layers', 1000, o => api.verify.layers({}, o)),
    consistency: usePoll('consistency', 2000, o => api.verify.consistency({}, o)),
    alerts: usePoll('alerts', 1000, async o => grouping((await api.alerts.listAlerts({}, o)).alerts)),
  }
}

export type Cluster = ReturnType<typeof useCluster>
