// The replica that serves this page. A proxy may serve it under any path.
import {
  AdminService, AlertService, AuditService, Consistency, MarketService, MembersService, StateService, VerifyService,
} from '@holdfast-rollup/client'
import { connect } from '@holdfast-rollup/client/browser'

// The page never fails over by itself: an operator must know whose view it shows.
export const client = connect({ endpoints: [new URL('.', location.href).href], timeoutMs: 5000 })

export const api = {
  admin: client.service(AdminService),
  alerts: client.service(AlertService),
  audit: client.service(AuditService),
  market: client.service(MarketService),
  members: client.service(MembersService),
  state: client.service(StateService),
  verify: client.service(VerifyService),
}

/** Reads the state of this replica, which costs the others nothing. */
export const read = { consistency: Consistency.LOCAL }
