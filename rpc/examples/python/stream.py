"""Places ten orders in a session, without waiting in between.

After an error it sends the unanswered ones again under the same numbers, so each is placed once.
"""

import os

from api import Message, retry, sequencer, sequencer_pb, types
from devnet import check_devnet
from submit import bid, outcome


def send(session: Message, pending: list[Message]) -> None:
    requests = [sequencer_pb.SubmitRequest(session=session, submissions=[submission]) for submission in pending]
    for response in sequencer.Submit(iter(requests)):
        print(f"{pending.pop(0).sequence}: {outcome(response.receipts[0])}")


if __name__ == "__main__":
    check_devnet()
    opened = retry(sequencer.OpenSession, sequencer_pb.OpenSessionRequest(nonce=os.urandom(16), owner="example"))
    retry(send, opened.reference, [types.Submission(sequence=n, transition=bid(n)) for n in range(1, 11)])
    retry(sequencer.CloseSession, sequencer_pb.CloseSessionRequest(session=opened.reference))
