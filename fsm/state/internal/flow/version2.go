package flow

import "github.com/holdfast-rollup/holdfast/fsm/command"

// version2 draws one of the kinds that program version 2 adds.
func (f *Flow) version2() command.Transition {
	account, asset, inbox := f.account(), uint32(f.draw(Assets+2)), f.inbox
	owner := address(account)
	if f.rarely() {
		owner = address(f.draw(Accounts)) // 0 gives the zero address
	}
	if f.rarely() {
		inbox += f.draw(3) - 1
	}
	switch f.draw(8) {
	case 0:
		return command.Transition{Kind: command.OpenAccount, Account: f.draw(Accounts + 3), Address: owner}
	case 1, 2:
		token := command.Address{byte(asset - 1)} // the registered one
		if f.draw(3) == 0 {
			token[f.draw(20)] += 1 + byte(f.draw(255))
		}
		return command.NewReturn(inbox, asset, token, owner, f.amount()*min(f.draw(8), 1))
	case 3, 4:
		return command.Transition{
			Kind: command.InboxExit, Account: account, Asset: asset, Inbox: inbox, Address: owner, Amount: f.draw(2),
		}
	}
	t := command.NewTransfer(account, f.draw(Accounts+2), asset, f.draw(2_000))
	if f.draw(4) == 0 {
		t.Account, t.Amount = 0, f.draw(20)
	}
	return t
}
