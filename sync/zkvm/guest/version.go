package guest

// ProgramVersion is the newest version of the state-transition function in this source, and the version of the guest
// that is built from it. The executor runs each batch in the program that the batch's header names. An activation
// (fsm/command) changes that version from a certain batch on.
const ProgramVersion = 1
