"""The facts that explanations are made of.

A fact is a typed statement about a run, such as "peer 3 crashed at tick 40". Each kind of fact is a
subclass of `Fact` whose `text` property builds the sentence. Other code should read the fields
instead of parsing the sentence. `AnyFact` is the union of all kinds. Facts are sent to clients, so
their names and fields must not change.

A test checks each kind against the events of random runs, and fails if a kind has no such check.
Start with `fact`. `headline` combines several facts into one summary sentence.
"""

from ringscope.analysis.why.facts import (
    clients,
    code,
    counterfactuals,
    incidents,
    keys,
    membership,
    messages,
    programs,
    store,
    verdicts,
)

AnyFact = (
    incidents.FaultActive
    | incidents.FaultOver
    | incidents.PeersChanged
    | incidents.LineApplied
    | incidents.NoFaultYet
    | incidents.IncidentOrigin
    | counterfactuals.OperationOtherwise
    | counterfactuals.OperationsUnchanged
    | counterfactuals.PropertyOtherwise
    | counterfactuals.ViolatedAnyway
    | counterfactuals.ListOtherwise
    | counterfactuals.CheckOtherwise
    | counterfactuals.MaybeLuck
    | counterfactuals.WithMoreTime
    | counterfactuals.WithDisks
    | counterfactuals.StillInForce
    | counterfactuals.LongOver
    | counterfactuals.CauseUnknown
    | counterfactuals.FailsAnyway
    | clients.ClientAsked
    | clients.ClientGot
    | clients.AnsweredLate
    | clients.WrongResult
    | clients.CoordinatorLost
    | clients.NeverWritten
    | clients.KeyInTheWay
    | clients.KeyHolders
    | clients.CopiesChanged
    | clients.CopiesNow
    | clients.NoCopySent
    | clients.CopiesRestored
    | keys.KeyDamaged
    | keys.AuditRead
    | keys.CopiesUnseen
    | keys.CopiesNotRestored
    | keys.KeysOtherwise
    | store.RoundBegan
    | store.ReplicasReplied
    | store.ReplicasDown
    | store.RoundHindered
    | store.ReplicasSilent
    | store.RepliesUseless
    | store.RoundTally
    | store.RefusalDecided
    | store.NoTimeLeft
    | store.OperationSlow
    | store.WriteState
    | store.ReplicasEmpty
    | store.StoreWaits
    | store.WriteStored
    | store.WriteMissed
    | store.WriteLost
    | store.HoldersUnlisted
    | store.CopyObtained
    | store.CopyRepaired
    | store.DecidedEarly
    | membership.LastHeartbeat
    | membership.NoHeartbeat
    | membership.MemberSilent
    | membership.MemberDetected
    | membership.DetectionJudged
    | membership.LastNews
    | membership.NoNews
    | membership.ListChanged
    | membership.ListState
    | membership.ListSeen
    | membership.MembersNoticed
    | messages.MessageCarried
    | messages.MessageMoved
    | messages.MessageHindered
    | messages.TargetDown
    | messages.TargetReacted
    | messages.ListUpdated
    | messages.ReplyDecided
    | messages.MessagesMissed
    | code.HandlerRan
    | code.StepsOmitted
    | code.TrailEnded
    | code.PeerAnswered
    | code.NoResult
    | code.ReplicasLogged
    | code.PeerWaits
    | code.ValuesHeld
    | programs.PeerPrinted
    | programs.SystemObserved
    | verdicts.PropertyViolated
    | verdicts.CheckJudged
    | verdicts.OperationBehind
    | verdicts.LogLine
    | verdicts.CheckOutgrown
    | verdicts.DefectFound
    | verdicts.ExpectationJudged
    | verdicts.MessagesByKind
)
