import { Code, ConnectError } from '@connectrpc/connect'

const passing = [Code.Unavailable, Code.Aborted, Code.ResourceExhausted]
const attempts = 30

/** Repeats an attempt after the errors that pass, such as those of a change of leader. */
export async function retry<T>(attempt: () => Promise<T>): Promise<T> {
  for (let left = attempts - 1; ; left--) {
    try {
      return await attempt()
    } catch (error) {
      if (!left || !passing.includes(ConnectError.from(error).code)) throw error
      await new Promise(resolve => setTimeout(resolve, 500))
    }
  }
}
