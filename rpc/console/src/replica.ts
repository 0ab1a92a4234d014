// The replica that serves this page. A proxy may serve it under any path.
import {
  AdminService, AlertService, AuditService, Consistency, MarketService, MembersService, StateService, VerifyService,
} from '@holdfast-rollup/client'
import { connect } from '@holdfast-rollup/client/browser'

// The page never fails over by itself: an operator must know whose view it shows.
const endpoints = [new URL('.', location.href).href]

export const client = connect({ endpoints, timeoutMs: 5000 })

/** For what a user asks once. Unlike a poll, it has no next time, so it waits for a busy replica. */
export const patient = connect({ endpoints, timeoutMs: 120_000, tryTimeoutMs: 60_000 })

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
