/** @typedef {{group: number, upto: bigint, outcomes: Outcome[], expected: bigint, position?: Position}} Ack */
/** @typedef {{seq: bigint, name: string, atMs: bigint, isTaken: boolean}} Acknowledgement */
/** @typedef {{id: Uint8Array<ArrayBuffer>, isResolved: boolean}} AlertStatus */
/** @typedef {{request: number, device: Uint8Array<ArrayBuffer>}} AskDescendants */
/** @typedef {{request: number}} AskDeviceNames */
/** @typedef {{request: number}} AskIrcAccess */
/** @typedef {{request: number}} AskIrcServers */
/** @typedef {{request: number}} AskPush */
/** @typedef {{request: number}} AskSecurity */
/** @typedef {{request: number}} AskWebUrls */
/** @typedef {{fullName?: string, away?: string, unreadMark?: UnreadMark, deviceName?: DeviceName, pin?: PinChange, openMentions?: OpenMentions, favourite?: Favourite, subscribe?: PushEndpoint, unsubscribe?: Uint8Array<ArrayBuffer>, testPush?: Uint8Array<ArrayBuffer>, acknowledge?: UrgentRef, endUrgent?: UrgentRef, take?: UrgentRef, confirmDrill?: number, mute?: Mute, awayUntilMs?: bigint, teamMembers?: TeamMembers, seeMentions?: SeenMentions, followThread?: FollowThread, devicesSeenMs?: bigint, irc?: IrcProfile}} Attribute */
/** @typedef {{user?: UserId, name: string, token: Uint8Array<ArrayBuffer>}} Authenticated */
/** @typedef {{kind: number, data: Uint8Array<ArrayBuffer>, refersTo?: MessageId, mustPage?: boolean, metadata?: Metadata}} Body */
/** @typedef {{retryAfterMs: number}} Busy */
/** @typedef {{id: Uint8Array<ArrayBuffer>}} CancelUpload */
/** @typedef {{request: number, password: string, code: string, enrol?: EnrolFactor, remove?: RemoveFactor, confirm?: ConfirmDevice}} ChangeFactor */
/** @typedef {{request: number, old: string, new: string, keepDevices: boolean}} ChangePassword */
/** @typedef {{request: number, room: bigint, action?: RoomAction}} ChangeRoom */
/** @typedef {{hello?: Hello, register?: Register, login?: Login, token?: Token, resume?: Resume, send?: Send, mark?: Mark, fetch?: Fetch, lookup?: Lookup, ping?: Ping, devices?: Devices, revoke?: Revoke, changePassword?: ChangePassword, changeRoom?: ChangeRoom, rooms?: Rooms, members?: Members, search?: Search, fetchMessage?: FetchMessage, setPresence?: SetPresence, writing?: Writing, stopSearch?: StopSearch, newToken?: NewToken, askIrcAccess?: AskIrcAccess, setAttribute?: SetAttribute, watchPeople?: WatchPeople, askDeviceNames?: AskDeviceNames, suggestDeviceName?: SuggestDeviceName, upload?: Upload, cancelUpload?: CancelUpload, fetchFile?: FetchFile, askIrcServers?: AskIrcServers, askWebUrls?: AskWebUrls, pair?: Pair, newDeviceLink?: NewDeviceLink, askPush?: AskPush, fetchThread?: FetchThread, countReplies?: CountReplies, previewRoom?: PreviewRoom, askSecurity?: AskSecurity, newFactor?: NewFactor, changeFactor?: ChangeFactor, askDescendants?: AskDescendants}} ClientFrame */
/** @typedef {{leaderSeat: number, term: bigint, live: number, voters: number}} Cluster */
/** @typedef {{}} ConfirmDevice */
/** @typedef {{id: bigint, kind: number, members: Member[], lastSeq: bigint, title: string, lastAtMs: bigint, room?: RoomInfo, removedUpto: bigint}} Conversation */
/** @typedef {{conversations: Conversation[]}} Conversations */
/** @typedef {{request: number, conversation: bigint, from: bigint, to: bigint}} CountReplies */
/** @typedef {{users: UserId[]}} CreateGroup */
/** @typedef {{name: string, topic: string, private: boolean}} CreateRoom */
/** @typedef {{cluster: Uint8Array<ArrayBuffer>, generation: bigint, positions: Position[]}} Cursor */
/** @typedef {{request: number, devices: DeviceSummary[]}} Descendants */
/** @typedef {{conversation: bigint, mentions: bigint[], pins: Pin[], unreadMark?: UnreadMark, openMentions: boolean, favourite: boolean, urgent: UrgentInfo[], mutedUntilMs?: bigint, seenMentions: bigint[], hasUnlistedMentions: boolean}} Details */
/** @typedef {{id: Uint8Array<ArrayBuffer>, addedAtMs: bigint, seenAtMs: bigint, revoked: boolean, own: boolean, addedBy: Uint8Array<ArrayBuffer>}} DeviceInfo */
/** @typedef {{request: number, link: string, device: Uint8Array<ArrayBuffer>, validMs: number, qrWidth: number, qr: Uint8Array<ArrayBuffer>}} DeviceLink */
/** @typedef {{request: number, devices: DeviceInfo[]}} DeviceList */
/** @typedef {{device: Uint8Array<ArrayBuffer>, name: string}} DeviceName */
/** @typedef {{request: number, devices: DeviceName[]}} DeviceNames */
/** @typedef {{id: Uint8Array<ArrayBuffer>, name: string, addedAtMs: bigint, addedBy: Uint8Array<ArrayBuffer>, isToken: boolean, isUnused: boolean, isRevoked: boolean}} DeviceSummary */
/** @typedef {{request: number}} Devices */
/** @typedef {{request: number}} Done */
/** @typedef {{seed: Uint8Array<ArrayBuffer>, code: string}} EnrolFactor */
/** @typedef {{code: string, seed: Uint8Array<ArrayBuffer>, device: Uint8Array<ArrayBuffer>, signature: Uint8Array<ArrayBuffer>}} FactorInput */
/** @typedef {{request: number, seed: Uint8Array<ArrayBuffer>, secret: string, uri: string, qrWidth: number, qr: Uint8Array<ArrayBuffer>, recoveryCodes: string[]}} FactorOffer */
/** @typedef {{conversation: bigint, on: boolean}} Favourite */
/** @typedef {{features: bigint}} Features */
/** @typedef {{request: number, conversation: bigint, from: bigint, to: bigint, current: boolean, withChanges: boolean}} Fetch */
/** @typedef {{request: number, range?: FileRange}} FetchFile */
/** @typedef {{request: number, conversation: bigint, message?: MessageId, withChanges: boolean}} FetchMessage */
/** @typedef {{request: number, conversation: bigint, message?: MessageId, after: bigint}} FetchThread */
/** @typedef {{request: number, part?: FilePart}} FetchedFile */
/** @typedef {{name: string, size: bigint, sha256: Uint8Array<ArrayBuffer>, width: number, height: number}} FileInfo */
/** @typedef {{info?: FileInfo, data: Uint8Array<ArrayBuffer>}} FilePart */
/** @typedef {{message?: MessageId, offset: bigint, length: number}} FileRange */
/** @typedef {{conversation: bigint, root?: MessageId, on: boolean}} FollowThread */
/** @typedef {{request: number, user?: UserId, name: string, conversation: bigint}} Found */
/** @typedef {{id: bigint, name: string, isArchived: boolean}} FoundRoom */
/** @typedef {{code: number, text: string, retryAfterMs: number}} GoAway */
/** @typedef {{conversation: bigint, seq: bigint}} Have */
/** @typedef {{min: number, max: number, features: bigint, purpose: number, device: Uint8Array<ArrayBuffer>, placed: boolean, cluster: Uint8Array<ArrayBuffer>, eventsAfter?: bigint}} Hello */
/** @typedef {{request: number, conversation: bigint, from: bigint, to: bigint, runs: Run[]}} History */
/** @typedef {{request: number, hosts: string[], port: number, tls: boolean, fingerprint: Uint8Array<ArrayBuffer>, tokens: TokenLabel[]}} IrcAccess */
/** @typedef {{nick: string, username: string, realName: string, bot: boolean}} IrcProfile */
/** @typedef {{host: string, port: number, tls: boolean, fingerprint: Uint8Array<ArrayBuffer>}} IrcServer */
/** @typedef {{request: number, servers: IrcServer[], unknown: string[]}} IrcServers */
/** @typedef {{name: string, password: string, deviceKey: Uint8Array<ArrayBuffer>, factor?: FactorInput}} Login */
/** @typedef {{request: number, name: string}} Lookup */
/** @typedef {{marks: MarkEntry[]}} Mark */
/** @typedef {{conversation: bigint, delivered: bigint, read: bigint, user?: UserId}} MarkEntry */
/** @typedef {{marks: MarkEntry[]}} Marked */
/** @typedef {{request: number, runs: Run[], backToMs: bigint, searched: bigint, rooms: FoundRoom[]}} Matches */
/** @typedef {{user?: UserId, name: string, delivered: bigint, read: bigint, role: number, since: bigint}} Member */
/** @typedef {{request: number, room: bigint, members: Member[], more: boolean, openTopic?: boolean, voiced: UserId[]}} MemberList */
/** @typedef {{request: number, room: bigint, after?: UserId}} Members */
/** @typedef {{start: number, end: number, name: string, outcome: number}} MentionSpan */
/** @typedef {{origin: Uint8Array<ArrayBuffer>, device: Uint8Array<ArrayBuffer>, group: number, number: bigint}} MessageId */
/** @typedef {{urgency?: number, acknowledge?: string, acknowledgeAll?: string, take?: string, drillCode?: number, acknowledgements: Acknowledgement[], isUnanswered: boolean, alerts: AlertStatus[], labels: StateLabel[], thread?: MessageId, isUnquoted: boolean, threadWriters: UserId[], waitedMs?: bigint, writtenAtMs?: bigint, mentions: MentionSpan[], hasUnknownWriters: boolean, isCancelled: boolean}} Metadata */
/** @typedef {{conversation: bigint, untilMs: bigint}} Mute */
/** @typedef {{request: number, url: string, code: string}} NewDeviceLink */
/** @typedef {{request: number}} NewFactor */
/** @typedef {{request: number, device: Uint8Array<ArrayBuffer>, tokenHash: Uint8Array<ArrayBuffer>, label: string, noReplay: boolean, code: string}} NewToken */
/** @typedef {{room: bigint, on: boolean, version: bigint}} OpenMentions */
/** @typedef {{firstNumber: bigint, count: number, conversation: bigint, firstSeq: bigint, atMs: bigint, refusal: number}} Outcome */
/** @typedef {{secret: Uint8Array<ArrayBuffer>, deviceKey: Uint8Array<ArrayBuffer>}} Pair */
/** @typedef {{people: Person[], completeMs?: bigint}} People */
/** @typedef {{user?: UserId, name: string, fullName: string, away: string, bot: boolean, disabled: boolean, awayUntilMs?: bigint}} Person */
/** @typedef {{message?: MessageId, seq: bigint}} Pin */
/** @typedef {{room: bigint, pin?: Pin, on: boolean}} PinChange */
/** @typedef {{token: bigint}} Ping */
/** @typedef {{token: bigint}} Pong */
/** @typedef {{group: number, index: bigint}} Position */
/** @typedef {{online: UserNumbers[], offline: UserNumbers[], rooms: RoomPresence[], writing: Writer[]}} Presence */
/** @typedef {{request: number, room: bigint}} PreviewRoom */
/** @typedef {{kind: number, url: string, publicKey: Uint8Array<ArrayBuffer>, auth: Uint8Array<ArrayBuffer>, page: string, withText: boolean}} PushEndpoint */
/** @typedef {{request: number, state: number, key: Uint8Array<ArrayBuffer>, subscriptions: SubscriptionInfo[], hosts: string[], teams: TeamInfo[]}} PushInfo */
/** @typedef {{sends: SendState[], window: number, windowBytes: number, cursor?: Cursor}} Ready */
/** @typedef {{to?: ServerAddress}} Redirect */
/** @typedef {{request: number, code: number, text: string}} Refused */
/** @typedef {{name: string, password: string, deviceKey: Uint8Array<ArrayBuffer>, invite: string, factor?: FactorInput}} Register */
/** @typedef {{}} RemoveFactor */
/** @typedef {{seq: bigint, root?: MessageId, replies: bigint, lastAtMs: bigint, writers: UserId[]}} ReplyCount */
/** @typedef {{request: number, threads: ReplyCount[], upto: bigint, isIncomplete: boolean}} ReplyCounts */
/** @typedef {{cursor?: Cursor, have: Have[]}} Resume */
/** @typedef {{request: number, device: Uint8Array<ArrayBuffer>, withDescendants: boolean}} Revoke */
/** @typedef {{user?: UserId, role: number}} RoleChange */
/** @typedef {{create?: CreateRoom, name?: string, topic?: string, private?: boolean, moderated?: boolean, sharedHistory?: boolean, default?: boolean, archived?: boolean, role?: RoleChange, notify?: number, remove?: RoomRemoval, voice?: VoiceChange, openTopic?: boolean, createGroup?: CreateGroup, version: bigint}} RoomAction */
/** @typedef {{topic: string, private: boolean, moderated: boolean, archived: boolean, default: boolean, sharedHistory: boolean, members: number, version: bigint, role: number, notify: number, visibleFrom: bigint, pushedFrom: bigint, read: bigint, unread: bigint, mentions: number, since: bigint, invitation?: RoomInvitation, isGroup: boolean, mayWrite?: boolean, mayPin?: boolean}} RoomInfo */
/** @typedef {{by: string, seq: bigint, from: bigint}} RoomInvitation */
/** @typedef {{request: number, rooms: Conversation[], more: boolean}} RoomList */
/** @typedef {{room: bigint, online: number}} RoomPresence */
/** @typedef {{request: number, room?: Conversation, pins: Pin[]}} RoomPreview */
/** @typedef {{user?: UserId, reason: string}} RoomRemoval */
/** @typedef {{request: number, search: string, after: string}} Rooms */
/** @typedef {{conversation: bigint, firstSeq: bigint, atMs: bigint, sender?: UserId, origin: Uint8Array<ArrayBuffer>, device: Uint8Array<ArrayBuffer>, group: number, firstNumber: bigint, bodies: Body[], senderName: string}} Run */
/** @typedef {{runs: Run[], index: bigint}} Runs */
/** @typedef {{request: number, words: string[], author: string, place: string, afterMs: bigint, beforeMs: bigint, limit: number, wholeWords: string[], excludedAuthors: string[], excludedPlaces: string[], hideBots: boolean, publicRooms: boolean}} Search */
/** @typedef {{request: number, searched: bigint, more: boolean}} Searched */
/** @typedef {{request: number, isEnrolled: boolean, isRequired: boolean, recoveryCodes: number, isDeviceConfirmed: boolean, minPasswordChars: number, wrongCodes: number, newDevices: DeviceSummary[], factorResetAtMs?: bigint, hasLeftAccess: boolean, passwordResetAtMs?: bigint}} Security */
/** @typedef {{conversation: bigint, seqs: bigint[]}} SeenMentions */
/** @typedef {{runs: SendRun[], confirmed: bigint, signature: Uint8Array<ArrayBuffer>}} Send */
/** @typedef {{group: number, firstNumber: bigint, conversation?: bigint, user?: UserId, bodies: Body[]}} SendRun */
/** @typedef {{group: number, lastNumber: bigint}} SendState */
/** @typedef {{seat: number, host: string, client: number, peer: number}} ServerAddress */
/** @typedef {{welcome?: Welcome, redirect?: Redirect, refused?: Refused, authenticated?: Authenticated, ready?: Ready, conversations?: Conversations, push?: Runs, ack?: Ack, marked?: Marked, history?: History, found?: Found, busy?: Busy, goAway?: GoAway, pong?: Pong, cluster?: Cluster, deviceList?: DeviceList, done?: Done, roomList?: RoomList, memberList?: MemberList, matches?: Matches, searched?: Searched, features?: Features, presence?: Presence, ircAccess?: IrcAccess, details?: Details, people?: People, deviceNames?: DeviceNames, uploaded?: Uploaded, uploadRefused?: UploadRefused, fetchedFile?: FetchedFile, ircServers?: IrcServers, webUrls?: WebUrls, deviceLink?: DeviceLink, pushInfo?: PushInfo, thread?: Thread, replyCounts?: ReplyCounts, unnotified?: Unnotified, skipped?: Skipped, roomPreview?: RoomPreview, security?: Security, factorOffer?: FactorOffer, descendants?: Descendants}} ServerFrame */
/** @typedef {{request: number, attribute?: Attribute}} SetAttribute */
/** @typedef {{visible: boolean, others: boolean}} SetPresence */
/** @typedef {{conversation: bigint, from: bigint, to: bigint, unplaced?: Unplaced}} Skipped */
/** @typedef {{start: number, end: number, state: number}} StateLabel */
/** @typedef {{request: number}} StopSearch */
/** @typedef {{device: Uint8Array<ArrayBuffer>, kind: number, host: string, withText: boolean, sinceMs: bigint, testMs: bigint, acceptedMs: bigint, shownMs: bigint, rejection: number}} SubscriptionInfo */
/** @typedef {{name: string}} SuggestDeviceName */
/** @typedef {{name: string, members: string[], mayManage: boolean}} TeamInfo */
/** @typedef {{team: string, members: string[]}} TeamMembers */
/** @typedef {{request: number, root?: MessageId, runs: Run[], moreAfter: bigint, upto: bigint, isFollowing: boolean, isIncomplete: boolean}} Thread */
/** @typedef {{name: string, token: Uint8Array<ArrayBuffer>, signature: Uint8Array<ArrayBuffer>}} Token */
/** @typedef {{device: Uint8Array<ArrayBuffer>, label: string}} TokenLabel */
/** @typedef {{acknowledged: number, unacknowledged: number, unreached: number}} Unlisted */
/** @typedef {{conversation: bigint, text: string, invitees: string[]}} Unnotified */
/** @typedef {{outcomes: Outcome[]}} Unplaced */
/** @typedef {{name: string, cause: string, reason: string, untilMs?: bigint}} UnreachedInfo */
/** @typedef {{conversation: bigint, first: bigint, count: bigint}} UnreadMark */
/** @typedef {{request: number, id: Uint8Array<ArrayBuffer>, conversation?: bigint, user?: UserId, info?: FileInfo, offset: bigint, data: Uint8Array<ArrayBuffer>, pipelined: boolean}} Upload */
/** @typedef {{request: number, code: number, limit: bigint, text: string}} UploadRefused */
/** @typedef {{request: number, stored: bigint}} Uploaded */
/** @typedef {{seq: bigint, isDrill: boolean, isOpen: boolean, recipients: UrgentRecipient[], message?: MessageId, sender: string, unreached: UnreachedInfo[], takenBy: string, merged: bigint, needsCode: boolean, unlisted?: Unlisted}} UrgentInfo */
/** @typedef {{user?: UserId, name: string, reach: number, round: number, acknowledgedMs: bigint, isAwaited: boolean}} UrgentRecipient */
/** @typedef {{conversation: bigint, seq: bigint}} UrgentRef */
/** @typedef {{cluster: Uint8Array<ArrayBuffer>, number: bigint}} UserId */
/** @typedef {{cluster: Uint8Array<ArrayBuffer>, numbers: bigint[]}} UserNumbers */
/** @typedef {{user?: UserId, on: boolean}} VoiceChange */
/** @typedef {{sinceMs: bigint}} WatchPeople */
/** @typedef {{request: number, urls: string[], complete: boolean}} WebUrls */
/** @typedef {{version: number, features: bigint, cluster: Uint8Array<ArrayBuffer>, clusterName: string, generation: bigint, seat: number, servers: ServerAddress[], state?: Cluster, beganMs: bigint, former: Uint8Array<ArrayBuffer>[], challenge: Uint8Array<ArrayBuffer>}} Welcome */
/** @typedef {{conversation: bigint, user?: UserId}} Writer */
/** @typedef {{conversation: bigint}} Writing */
/** @type {Record<string, ([string, string, ("optional" | "repeated")?] | undefined)[]>} */
export const MESSAGES = {
  Ack: [undefined,["group","TYPE_UINT32"],["upto","TYPE_UINT64"],["outcomes","Outcome","repeated"],["expected","TYPE_UINT64"],["position","Position","optional"]],
  Acknowledgement: [undefined,["seq","TYPE_UINT64"],["name","TYPE_STRING"],["atMs","TYPE_UINT64"],["isTaken","TYPE_BOOL"]],
  AlertStatus: [undefined,["id","TYPE_BYTES"],["isResolved","TYPE_BOOL"]],
  AskDescendants: [undefined,["request","TYPE_UINT32"],["device","TYPE_BYTES"]],
  AskDeviceNames: [undefined,["request","TYPE_UINT32"]],
  AskIrcAccess: [undefined,["request","TYPE_UINT32"]],
  AskIrcServers: [undefined,["request","TYPE_UINT32"]],
  AskPush: [undefined,["request","TYPE_UINT32"]],
  AskSecurity: [undefined,["request","TYPE_UINT32"]],
  AskWebUrls: [undefined,["request","TYPE_UINT32"]],
  Attribute: [undefined,["fullName","TYPE_STRING","optional"],["away","TYPE_STRING","optional"],["unreadMark","UnreadMark","optional"],["deviceName","DeviceName","optional"],["pin","PinChange","optional"],["openMentions","OpenMentions","optional"],["favourite","Favourite","optional"],["subscribe","PushEndpoint","optional"],["unsubscribe","TYPE_BYTES","optional"],["testPush","TYPE_BYTES","optional"],["acknowledge","UrgentRef","optional"],["endUrgent","UrgentRef","optional"],["take","UrgentRef","optional"],["confirmDrill","TYPE_UINT32","optional"],["mute","Mute","optional"],["awayUntilMs","TYPE_UINT64","optional"],["teamMembers","TeamMembers","optional"],["seeMentions","SeenMentions","optional"],["followThread","FollowThread","optional"],["devicesSeenMs","TYPE_UINT64","optional"],undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,undefined,["irc","IrcProfile","optional"]],
  Authenticated: [undefined,["user","UserId","optional"],["name","TYPE_STRING"],["token","TYPE_BYTES"]],
  Body: [undefined,["kind","TYPE_UINT32"],["data","TYPE_BYTES"],["refersTo","MessageId","optional"],["mustPage","TYPE_BOOL","optional"],["metadata","Metadata","optional"]],
  Busy: [undefined,["retryAfterMs","TYPE_UINT32"]],
  CancelUpload: [undefined,["id","TYPE_BYTES"]],
  ChangeFactor: [undefined,["request","TYPE_UINT32"],["password","TYPE_STRING"],["code","TYPE_STRING"],["enrol","EnrolFactor","optional"],["remove","RemoveFactor","optional"],["confirm","ConfirmDevice","optional"]],
  ChangePassword: [undefined,["request","TYPE_UINT32"],["old","TYPE_STRING"],["new","TYPE_STRING"],["keepDevices","TYPE_BOOL"]],
  ChangeRoom: [undefined,["request","TYPE_UINT32"],["room","TYPE_UINT64"],["action","RoomAction","optional"]],
  ClientFrame: [undefined,["hello","Hello","optional"],["register","Register","optional"],["login","Login","optional"],["token","Token","optional"],["resume","Resume","optional"],["send","Send","optional"],["mark","Mark","optional"],["fetch","Fetch","optional"],["lookup","Lookup","optional"],["ping","Ping","optional"],["devices","Devices","optional"],["revoke","Revoke","optional"],["changePassword","ChangePassword","optional"],undefined,undefined,["changeRoom","ChangeRoom","optional"],["rooms","Rooms","optional"],["members","Members","optional"],["search","Search","optional"],["fetchMessage","FetchMessage","optional"],undefined,["setPresence","SetPresence","optional"],["writing","Writing","optional"],["stopSearch","StopSearch","optional"],undefined,undefined,undefined,undefined,undefined,["newToken","NewToken","optional"],["askIrcAccess","AskIrcAccess","optional"],["setAttribute","SetAttribute","optional"],["watchPeople","WatchPeople","optional"],["askDeviceNames","AskDeviceNames","optional"],["suggestDeviceName","SuggestDeviceName","optional"],["upload","Upload","optional"],["cancelUpload","CancelUpload","optional"],["fetchFile","FetchFile","optional"],undefined,["askIrcServers","AskIrcServers","optional"],["askWebUrls","AskWebUrls","optional"],["pair","Pair","optional"],["newDeviceLink","NewDeviceLink","optional"],["askPush","AskPush","optional"],["fetchThread","FetchThread","optional"],["countReplies","CountReplies","optional"],undefined,undefined,["previewRoom","PreviewRoom","optional"],["askSecurity","AskSecurity","optional"],["newFactor","NewFactor","optional"],["changeFactor","ChangeFactor","optional"],["askDescendants","AskDescendants","optional"]],
  Cluster: [undefined,["leaderSeat","TYPE_UINT32"],["term","TYPE_UINT64"],["live","TYPE_UINT32"],["voters","TYPE_UINT32"]],
  ConfirmDevice: [undefined],
  Conversation: [undefined,["id","TYPE_UINT64"],["kind","TYPE_UINT32"],["members","Member","repeated"],["lastSeq","TYPE_UINT64"],["title","TYPE_STRING"],["lastAtMs","TYPE_UINT64"],["room","RoomInfo","optional"],["removedUpto","TYPE_UINT64"]],
  Conversations: [undefined,["conversations","Conversation","repeated"]],
  CountReplies: [undefined,["request","TYPE_UINT32"],["conversation","TYPE_UINT64"],["from","TYPE_UINT64"],["to","TYPE_UINT64"]],
  CreateGroup: [undefined,["users","UserId","repeated"]],
  CreateRoom: [undefined,["name","TYPE_STRING"],["topic","TYPE_STRING"],["private","TYPE_BOOL"]],
  Cursor: [undefined,["cluster","TYPE_BYTES"],["generation","TYPE_UINT64"],["positions","Position","repeated"]],
  Descendants: [undefined,["request","TYPE_UINT32"],["devices","DeviceSummary","repeated"]],
  Details: [undefined,["conversation","TYPE_UINT64"],["mentions","TYPE_UINT64","repeated"],["pins","Pin","repeated"],["unreadMark","UnreadMark","optional"],["openMentions","TYPE_BOOL"],["favourite","TYPE_BOOL"],["urgent","UrgentInfo","repeated"],["mutedUntilMs","TYPE_UINT64","optional"],["seenMentions","TYPE_UINT64","repeated"],["hasUnlistedMentions","TYPE_BOOL"]],
  DeviceInfo: [undefined,["id","TYPE_BYTES"],["addedAtMs","TYPE_UINT64"],["seenAtMs","TYPE_UINT64"],["revoked","TYPE_BOOL"],["own","TYPE_BOOL"],["addedBy","TYPE_BYTES"]],
  DeviceLink: [undefined,["request","TYPE_UINT32"],["link","TYPE_STRING"],["device","TYPE_BYTES"],["validMs","TYPE_UINT32"],["qrWidth","TYPE_UINT32"],["qr","TYPE_BYTES"]],
  DeviceList: [undefined,["request","TYPE_UINT32"],["devices","DeviceInfo","repeated"]],
  DeviceName: [undefined,["device","TYPE_BYTES"],["name","TYPE_STRING"]],
  DeviceNames: [undefined,["request","TYPE_UINT32"],["devices","DeviceName","repeated"]],
  DeviceSummary: [undefined,["id","TYPE_BYTES"],["name","TYPE_STRING"],["addedAtMs","TYPE_UINT64"],["addedBy","TYPE_BYTES"],["isToken","TYPE_BOOL"],["isUnused","TYPE_BOOL"],["isRevoked","TYPE_BOOL"]],
  Devices: [undefined,["request","TYPE_UINT32"]],
  Done: [undefined,["request","TYPE_UINT32"]],
  EnrolFactor: [undefined,["seed","TYPE_BYTES"],["code","TYPE_STRING"]],
  FactorInput: [undefined,["code","TYPE_STRING"],["seed","TYPE_BYTES"],["device","TYPE_BYTES"],["signature","TYPE_BYTES"]],
  FactorOffer: [undefined,["request","TYPE_UINT32"],["seed","TYPE_BYTES"],["secret","TYPE_STRING"],["uri","TYPE_STRING"],["qrWidth","TYPE_UINT32"],["qr","TYPE_BYTES"],["recoveryCodes","TYPE_STRING","repeated"]],
  Favourite: [undefined,["conversation","TYPE_UINT64"],["on","TYPE_BOOL"]],
  Features: [undefined,["features","TYPE_UINT64"]],
  Fetch: [undefined,["request","TYPE_UINT32"],["conversation","TYPE_UINT64"],["from","TYPE_UINT64"],["to","TYPE_UINT64"],["current","TYPE_BOOL"],["withChanges","TYPE_BOOL"]],
  FetchFile: [undefined,["request","TYPE_UINT32"],["range","FileRange","optional"]],
  FetchMessage: [undefined,["request","TYPE_UINT32"],["conversation","TYPE_UINT64"],["message","MessageId","optional"],["withChanges","TYPE_BOOL"]],
  FetchThread: [undefined,["request","TYPE_UINT32"],["conversation","TYPE_UINT64"],["message","MessageId","optional"],["after","TYPE_UINT64"]],
  FetchedFile: [undefined,["request","TYPE_UINT32"],["part","FilePart","optional"]],
  FileInfo: [undefined,["name","TYPE_STRING"],["size","TYPE_UINT64"],["sha256","TYPE_BYTES"],["width","TYPE_UINT32"],["height","TYPE_UINT32"]],
  FilePart: [undefined,["info","FileInfo","optional"],["data","TYPE_BYTES"]],
  FileRange: [undefined,["message","MessageId","optional"],["offset","TYPE_UINT64"],["length","TYPE_UINT32"]],
  FollowThread: [undefined,["conversation","TYPE_UINT64"],["root","MessageId","optional"],["on","TYPE_BOOL"]],
  Found: [undefined,["request","TYPE_UINT32"],["user","UserId","optional"],["name","TYPE_STRING"],["conversation","TYPE_UINT64"]],
  FoundRoom: [undefined,["id","TYPE_UINT64"],["name","TYPE_STRING"],["isArchived","TYPE_BOOL"]],
  GoAway: [undefined,["code","TYPE_UINT32"],["text","TYPE_STRING"],["retryAfterMs","TYPE_UINT32"]],
  Have: [undefined,["conversation","TYPE_UINT64"],["seq","TYPE_UINT64"]],
  Hello: [undefined,["min","TYPE_UINT32"],["max","TYPE_UINT32"],["features","TYPE_UINT64"],["purpose","TYPE_UINT32"],["device","TYPE_BYTES"],["placed","TYPE_BOOL"],["cluster","TYPE_BYTES"],["eventsAfter","TYPE_UINT64","optional"]],
  History: [undefined,["request","TYPE_UINT32"],["conversation","TYPE_UINT64"],["from","TYPE_UINT64"],["to","TYPE_UINT64"],["runs","Run","repeated"]],
  IrcAccess: [undefined,["request","TYPE_UINT32"],["hosts","TYPE_STRING","repeated"],["port","TYPE_UINT32"],["tls","TYPE_BOOL"],["fingerprint","TYPE_BYTES"],["tokens","TokenLabel","repeated"]],
  IrcProfile: [undefined,["nick","TYPE_STRING"],["username","TYPE_STRING"],["realName","TYPE_STRING"],["bot","TYPE_BOOL"]],
  IrcServer: [undefined,["host","TYPE_STRING"],["port","TYPE_UINT32"],["tls","TYPE_BOOL"],["fingerprint","TYPE_BYTES"]],
  IrcServers: [undefined,["request","TYPE_UINT32"],["servers","IrcServer","repeated"],["unknown","TYPE_STRING","repeated"]],
  Login: [undefined,["name","TYPE_STRING"],["password","TYPE_STRING"],["deviceKey","TYPE_BYTES"],undefined,["factor","FactorInput","optional"]],
  Lookup: [undefined,["request","TYPE_UINT32"],["name","TYPE_STRING"]],
  Mark: [undefined,["marks","MarkEntry","repeated"]],
  MarkEntry: [undefined,["conversation","TYPE_UINT64"],["delivered","TYPE_UINT64"],["read","TYPE_UINT64"],["user","UserId","optional"]],
  Marked: [undefined,["marks","MarkEntry","repeated"]],
  Matches: [undefined,["request","TYPE_UINT32"],["runs","Run","repeated"],["backToMs","TYPE_UINT64"],["searched","TYPE_UINT64"],["rooms","FoundRoom","repeated"]],
  Member: [undefined,["user","UserId","optional"],["name","TYPE_STRING"],["delivered","TYPE_UINT64"],["read","TYPE_UINT64"],["role","TYPE_UINT32"],["since","TYPE_UINT64"]],
  MemberList: [undefined,["request","TYPE_UINT32"],["room","TYPE_UINT64"],["members","Member","repeated"],["more","TYPE_BOOL"],["openTopic","TYPE_BOOL","optional"],["voiced","UserId","repeated"]],
  Members: [undefined,["request","TYPE_UINT32"],["room","TYPE_UINT64"],["after","UserId","optional"]],
  MentionSpan: [undefined,["start","TYPE_UINT32"],["end","TYPE_UINT32"],["name","TYPE_STRING"],["outcome","TYPE_UINT32"]],
  MessageId: [undefined,["origin","TYPE_BYTES"],["device","TYPE_BYTES"],["group","TYPE_UINT32"],["number","TYPE_UINT64"]],
  Metadata: [undefined,["urgency","TYPE_UINT32","optional"],["acknowledge","TYPE_STRING","optional"],["acknowledgeAll","TYPE_STRING","optional"],["take","TYPE_STRING","optional"],["drillCode","TYPE_UINT32","optional"],["acknowledgements","Acknowledgement","repeated"],["isUnanswered","TYPE_BOOL"],["alerts","AlertStatus","repeated"],["labels","StateLabel","repeated"],["thread","MessageId","optional"],["isUnquoted","TYPE_BOOL"],["threadWriters","UserId","repeated"],["waitedMs","TYPE_UINT64","optional"],["writtenAtMs","TYPE_UINT64","optional"],["mentions","MentionSpan","repeated"],["hasUnknownWriters","TYPE_BOOL"],["isCancelled","TYPE_BOOL"]],
  Mute: [undefined,["conversation","TYPE_UINT64"],["untilMs","TYPE_UINT64"]],
  NewDeviceLink: [undefined,["request","TYPE_UINT32"],["url","TYPE_STRING"],["code","TYPE_STRING"]],
  NewFactor: [undefined,["request","TYPE_UINT32"]],
  NewToken: [undefined,["request","TYPE_UINT32"],["device","TYPE_BYTES"],["tokenHash","TYPE_BYTES"],["label","TYPE_STRING"],["noReplay","TYPE_BOOL"],["code","TYPE_STRING"]],
  OpenMentions: [undefined,["room","TYPE_UINT64"],["on","TYPE_BOOL"],["version","TYPE_UINT64"]],
  Outcome: [undefined,["firstNumber","TYPE_UINT64"],["count","TYPE_UINT32"],["conversation","TYPE_UINT64"],["firstSeq","TYPE_UINT64"],["atMs","TYPE_UINT64"],["refusal","TYPE_UINT32"]],
  Pair: [undefined,["secret","TYPE_BYTES"],["deviceKey","TYPE_BYTES"]],
  People: [undefined,["people","Person","repeated"],["completeMs","TYPE_UINT64","optional"]],
  Person: [undefined,["user","UserId","optional"],["name","TYPE_STRING"],["fullName","TYPE_STRING"],["away","TYPE_STRING"],["bot","TYPE_BOOL"],["disabled","TYPE_BOOL"],["awayUntilMs","TYPE_UINT64","optional"]],
  Pin: [undefined,["message","MessageId","optional"],["seq","TYPE_UINT64"]],
  PinChange: [undefined,["room","TYPE_UINT64"],["pin","Pin","optional"],["on","TYPE_BOOL"]],
  Ping: [undefined,["token","TYPE_UINT64"]],
  Pong: [undefined,["token","TYPE_UINT64"]],
  Position: [undefined,["group","TYPE_UINT32"],["index","TYPE_UINT64"]],
  Presence: [undefined,["online","UserNumbers","repeated"],["offline","UserNumbers","repeated"],["rooms","RoomPresence","repeated"],["writing","Writer","repeated"]],
  PreviewRoom: [undefined,["request","TYPE_UINT32"],["room","TYPE_UINT64"]],
  PushEndpoint: [undefined,["kind","TYPE_UINT32"],["url","TYPE_STRING"],["publicKey","TYPE_BYTES"],["auth","TYPE_BYTES"],["page","TYPE_STRING"],["withText","TYPE_BOOL"]],
  PushInfo: [undefined,["request","TYPE_UINT32"],["state","TYPE_UINT32"],["key","TYPE_BYTES"],["subscriptions","SubscriptionInfo","repeated"],["hosts","TYPE_STRING","repeated"],["teams","TeamInfo","repeated"]],
  Ready: [undefined,["sends","SendState","repeated"],["window","TYPE_UINT32"],["windowBytes","TYPE_UINT32"],["cursor","Cursor","optional"]],
  Redirect: [undefined,["to","ServerAddress","optional"]],
  Refused: [undefined,["request","TYPE_UINT32"],["code","TYPE_UINT32"],["text","TYPE_STRING"]],
  Register: [undefined,["name","TYPE_STRING"],["password","TYPE_STRING"],["deviceKey","TYPE_BYTES"],["invite","TYPE_STRING"],["factor","FactorInput","optional"]],
  RemoveFactor: [undefined],
  ReplyCount: [undefined,["seq","TYPE_UINT64"],["root","MessageId","optional"],["replies","TYPE_UINT64"],["lastAtMs","TYPE_UINT64"],["writers","UserId","repeated"]],
  ReplyCounts: [undefined,["request","TYPE_UINT32"],["threads","ReplyCount","repeated"],["upto","TYPE_UINT64"],["isIncomplete","TYPE_BOOL"]],
  Resume: [undefined,["cursor","Cursor","optional"],["have","Have","repeated"]],
  Revoke: [undefined,["request","TYPE_UINT32"],["device","TYPE_BYTES"],["withDescendants","TYPE_BOOL"]],
  RoleChange: [undefined,["user","UserId","optional"],["role","TYPE_UINT32"]],
  RoomAction: [undefined,["create","CreateRoom","optional"],["name","TYPE_STRING","optional"],["topic","TYPE_STRING","optional"],["private","TYPE_BOOL","optional"],["moderated","TYPE_BOOL","optional"],["sharedHistory","TYPE_BOOL","optional"],["default","TYPE_BOOL","optional"],["archived","TYPE_BOOL","optional"],["role","RoleChange","optional"],["notify","TYPE_UINT32","optional"],["version","TYPE_UINT64"],["remove","RoomRemoval","optional"],["voice","VoiceChange","optional"],["openTopic","TYPE_BOOL","optional"],["createGroup","CreateGroup","optional"]],
  RoomInfo: [undefined,["topic","TYPE_STRING"],["private","TYPE_BOOL"],["moderated","TYPE_BOOL"],["archived","TYPE_BOOL"],["default","TYPE_BOOL"],["sharedHistory","TYPE_BOOL"],["members","TYPE_UINT32"],["version","TYPE_UINT64"],["role","TYPE_UINT32"],["notify","TYPE_UINT32"],["visibleFrom","TYPE_UINT64"],["pushedFrom","TYPE_UINT64"],["read","TYPE_UINT64"],["unread","TYPE_UINT64"],["mentions","TYPE_UINT32"],["since","TYPE_UINT64"],["invitation","RoomInvitation","optional"],["isGroup","TYPE_BOOL"],["mayWrite","TYPE_BOOL","optional"],["mayPin","TYPE_BOOL","optional"]],
  RoomInvitation: [undefined,["by","TYPE_STRING"],["seq","TYPE_UINT64"],["from","TYPE_UINT64"]],
  RoomList: [undefined,["request","TYPE_UINT32"],["rooms","Conversation","repeated"],["more","TYPE_BOOL"]],
  RoomPresence: [undefined,["room","TYPE_UINT64"],["online","TYPE_UINT32"]],
  RoomPreview: [undefined,["request","TYPE_UINT32"],["room","Conversation","optional"],["pins","Pin","repeated"]],
  RoomRemoval: [undefined,["user","UserId","optional"],["reason","TYPE_STRING"]],
  Rooms: [undefined,["request","TYPE_UINT32"],["search","TYPE_STRING"],["after","TYPE_STRING"]],
  Run: [undefined,["conversation","TYPE_UINT64"],["firstSeq","TYPE_UINT64"],["atMs","TYPE_UINT64"],["sender","UserId","optional"],["origin","TYPE_BYTES"],["device","TYPE_BYTES"],["group","TYPE_UINT32"],["firstNumber","TYPE_UINT64"],["bodies","Body","repeated"],["senderName","TYPE_STRING"]],
  Runs: [undefined,["runs","Run","repeated"],["index","TYPE_UINT64"]],
  Search: [undefined,["request","TYPE_UINT32"],["words","TYPE_STRING","repeated"],["author","TYPE_STRING"],["place","TYPE_STRING"],["afterMs","TYPE_UINT64"],["beforeMs","TYPE_UINT64"],["limit","TYPE_UINT32"],["wholeWords","TYPE_STRING","repeated"],["excludedAuthors","TYPE_STRING","repeated"],["excludedPlaces","TYPE_STRING","repeated"],["hideBots","TYPE_BOOL"],["publicRooms","TYPE_BOOL"]],
  Searched: [undefined,["request","TYPE_UINT32"],["searched","TYPE_UINT64"],["more","TYPE_BOOL"]],
  Security: [undefined,["request","TYPE_UINT32"],["isEnrolled","TYPE_BOOL"],["isRequired","TYPE_BOOL"],["recoveryCodes","TYPE_UINT32"],["isDeviceConfirmed","TYPE_BOOL"],["minPasswordChars","TYPE_UINT32"],["wrongCodes","TYPE_UINT32"],["newDevices","DeviceSummary","repeated"],["factorResetAtMs","TYPE_UINT64","optional"],["hasLeftAccess","TYPE_BOOL"],["passwordResetAtMs","TYPE_UINT64","optional"]],
  SeenMentions: [undefined,["conversation","TYPE_UINT64"],["seqs","TYPE_UINT64","repeated"]],
  Send: [undefined,["runs","SendRun","repeated"],["confirmed","TYPE_UINT64"],["signature","TYPE_BYTES"]],
  SendRun: [undefined,["group","TYPE_UINT32"],["firstNumber","TYPE_UINT64"],["conversation","TYPE_UINT64","optional"],["user","UserId","optional"],["bodies","Body","repeated"]],
  SendState: [undefined,["group","TYPE_UINT32"],["lastNumber","TYPE_UINT64"]],
  ServerAddress: [undefined,["seat","TYPE_UINT32"],["host","TYPE_STRING"],["client","TYPE_UINT32"],["peer","TYPE_UINT32"]],
  ServerFrame: [undefined,["welcome","Welcome","optional"],["redirect","Redirect","optional"],undefined,undefined,["refused","Refused","optional"],["authenticated","Authenticated","optional"],["ready","Ready","optional"],["conversations","Conversations","optional"],["push","Runs","optional"],["ack","Ack","optional"],["marked","Marked","optional"],["history","History","optional"],["found","Found","optional"],["busy","Busy","optional"],["goAway","GoAway","optional"],["pong","Pong","optional"],["cluster","Cluster","optional"],["deviceList","DeviceList","optional"],["done","Done","optional"],undefined,undefined,["roomList","RoomList","optional"],["memberList","MemberList","optional"],["matches","Matches","optional"],["searched","Searched","optional"],["features","Features","optional"],undefined,["presence","Presence","optional"],undefined,["ircAccess","IrcAccess","optional"],undefined,["details","Details","optional"],["people","People","optional"],["deviceNames","DeviceNames","optional"],undefined,["uploaded","Uploaded","optional"],["uploadRefused","UploadRefused","optional"],["fetchedFile","FetchedFile","optional"],undefined,["ircServers","IrcServers","optional"],["webUrls","WebUrls","optional"],undefined,["deviceLink","DeviceLink","optional"],["pushInfo","PushInfo","optional"],["thread","Thread","optional"],["replyCounts","ReplyCounts","optional"],["unnotified","Unnotified","optional"],["skipped","Skipped","optional"],["roomPreview","RoomPreview","optional"],["security","Security","optional"],["factorOffer","FactorOffer","optional"],undefined,["descendants","Descendants","optional"]],
  SetAttribute: [undefined,["request","TYPE_UINT32"],["attribute","Attribute","optional"]],
  SetPresence: [undefined,["visible","TYPE_BOOL"],["others","TYPE_BOOL"]],
  Skipped: [undefined,["conversation","TYPE_UINT64"],["from","TYPE_UINT64"],["to","TYPE_UINT64"],["unplaced","Unplaced","optional"]],
  StateLabel: [undefined,["start","TYPE_UINT32"],["end","TYPE_UINT32"],["state","TYPE_UINT32"]],
  StopSearch: [undefined,["request","TYPE_UINT32"]],
  SubscriptionInfo: [undefined,["device","TYPE_BYTES"],["kind","TYPE_UINT32"],["host","TYPE_STRING"],["withText","TYPE_BOOL"],["sinceMs","TYPE_UINT64"],["testMs","TYPE_UINT64"],["acceptedMs","TYPE_UINT64"],["shownMs","TYPE_UINT64"],["rejection","TYPE_UINT32"]],
  SuggestDeviceName: [undefined,["name","TYPE_STRING"]],
  TeamInfo: [undefined,["name","TYPE_STRING"],["members","TYPE_STRING","repeated"],["mayManage","TYPE_BOOL"]],
  TeamMembers: [undefined,["team","TYPE_STRING"],["members","TYPE_STRING","repeated"]],
  Thread: [undefined,["request","TYPE_UINT32"],["root","MessageId","optional"],["runs","Run","repeated"],["moreAfter","TYPE_UINT64"],["upto","TYPE_UINT64"],["isFollowing","TYPE_BOOL"],["isIncomplete","TYPE_BOOL"]],
  Token: [undefined,["name","TYPE_STRING"],["token","TYPE_BYTES"],["signature","TYPE_BYTES"]],
  TokenLabel: [undefined,["device","TYPE_BYTES"],["label","TYPE_STRING"]],
  Unlisted: [undefined,["acknowledged","TYPE_UINT32"],["unacknowledged","TYPE_UINT32"],["unreached","TYPE_UINT32"]],
  Unnotified: [undefined,["conversation","TYPE_UINT64"],["text","TYPE_STRING"],["invitees","TYPE_STRING","repeated"]],
  Unplaced: [undefined,["outcomes","Outcome","repeated"]],
  UnreachedInfo: [undefined,["name","TYPE_STRING"],["cause","TYPE_STRING"],["reason","TYPE_STRING"],["untilMs","TYPE_UINT64","optional"]],
  UnreadMark: [undefined,["conversation","TYPE_UINT64"],["first","TYPE_UINT64"],["count","TYPE_UINT64"]],
  Upload: [undefined,["request","TYPE_UINT32"],["id","TYPE_BYTES"],["conversation","TYPE_UINT64","optional"],["user","UserId","optional"],["info","FileInfo","optional"],["offset","TYPE_UINT64"],["data","TYPE_BYTES"],["pipelined","TYPE_BOOL"]],
  UploadRefused: [undefined,["request","TYPE_UINT32"],["code","TYPE_UINT32"],["limit","TYPE_UINT64"],["text","TYPE_STRING"]],
  Uploaded: [undefined,["request","TYPE_UINT32"],["stored","TYPE_UINT64"]],
  UrgentInfo: [undefined,["seq","TYPE_UINT64"],["isDrill","TYPE_BOOL"],["isOpen","TYPE_BOOL"],["recipients","UrgentRecipient","repeated"],["message","MessageId","optional"],["sender","TYPE_STRING"],["unreached","UnreachedInfo","repeated"],["takenBy","TYPE_STRING"],["merged","TYPE_UINT64"],["needsCode","TYPE_BOOL"],["unlisted","Unlisted","optional"]],
  UrgentRecipient: [undefined,["user","UserId","optional"],["name","TYPE_STRING"],["reach","TYPE_UINT32"],["round","TYPE_UINT32"],["acknowledgedMs","TYPE_UINT64"],["isAwaited","TYPE_BOOL"]],
  UrgentRef: [undefined,["conversation","TYPE_UINT64"],["seq","TYPE_UINT64"]],
  UserId: [undefined,["cluster","TYPE_BYTES"],["number","TYPE_UINT64"]],
  UserNumbers: [undefined,["cluster","TYPE_BYTES"],["numbers","TYPE_UINT64","repeated"]],
  VoiceChange: [undefined,["user","UserId","optional"],["on","TYPE_BOOL"]],
  WatchPeople: [undefined,["sinceMs","TYPE_UINT64"]],
  WebUrls: [undefined,["request","TYPE_UINT32"],["urls","TYPE_STRING","repeated"],["complete","TYPE_BOOL"]],
  Welcome: [undefined,["version","TYPE_UINT32"],["features","TYPE_UINT64"],["cluster","TYPE_BYTES"],["clusterName","TYPE_STRING"],["generation","TYPE_UINT64"],["seat","TYPE_UINT32"],["servers","ServerAddress","repeated"],["state","Cluster","optional"],["beganMs","TYPE_UINT64"],["former","TYPE_BYTES","repeated"],["challenge","TYPE_BYTES"]],
  Writer: [undefined,["conversation","TYPE_UINT64"],["user","UserId","optional"]],
  Writing: [undefined,["conversation","TYPE_UINT64"]],
};
export const RELEASE = 0;
export const VERSION = 1;
export const PURPOSE_CHAT = 1;
export const WARNING = 4294967295;
export const ONLY_GROUP = 0;
export const PLACEHOLDER_DEVICE = 18446744073709551615n;
export const CLIENT_FEATURES = 65278n;
export const Feature = {SUCCEEDS:2n,EDITS:16n,READ_ONLY:256n,FILE_PIECES:4096n,FAR_APART:8192n,EARLY_RESUME:16384n,FAVOURITES:32768n,PUSH:65536n,PAGING:131072n,THREADS:262144n,FULL_SEARCH:524288n,SECOND_FACTOR:1048576n};
export const Kind = {TEXT:1,NOTE:2,EDIT:3,DELETION:4,REACTION:5,DELETED:6,FILE:1718185061};
export const Role = {NONE:0,INVITED:1,MEMBER:2,MODERATOR:3,OWNER:4,BANNED:5};
export const Notify = {MENTIONS:0,ALL:1,NOTHING:2};
export const PushKind = {WEB:0,NTFY:1,IRC:2};
export const PushState = {OFF:0,ON:1,PAUSED:2};
export const Reach = {NO_SUBSCRIPTION:0,NOT_ACCEPTED:1,ACCEPTED:2,SHOWN:3,ACKNOWLEDGED:4};
export const CODES = {NO_SUCH_USER:3,NO_SUCH_CONVERSATION:4,NOT_MEMBER:5,UNKNOWN_DEVICE:7,BAD_CREDENTIALS:8,DEVICE_TAKEN:9,OVERLOADED:10,INVITATION_NEEDED:16,UNREACHABLE:20,BANNED:24,NO_SUCH_MESSAGE:31,NO_EDITS_YET:33,HISTORY_UNAVAILABLE:47,CODE_NEEDED:63,ENROLMENT_NEEDED:67};
export const LIMITS = {bodyBytes:16384,favourites:100,fileChunk:65536,fileNameBytes:255,filePart:262144,marks:8,mentions:16,nearMarginMs:5,requests:8,searchBytes:4096,searchWords:16,smallRoom:20,socketMessage:16384,uploads:8,windowBytes:1048576,windowMessages:4096,writingIntervalMs:3000,writingMs:6000};
/** @type {Record<string, string | undefined>} */
export const REFUSALS = {1:"this name is taken",2:"a name starts with a–z, and has at most 32 of a–z, 0–9, '.', '_' and '-'",3:"there is no such user",4:"there is no such conversation",5:"you are not a member of this conversation",6:"a message has 1 byte to 16 KiB, a reaction at most 64 bytes",7:"this device is unknown here: log in with the password",8:"wrong name or password",9:"this device belongs to another user",10:"the server is overloaded: try again",11:"client and server have no protocol version in common",12:"this server belongs to another cluster",13:"protocol error: a message that is not allowed here",14:"another login of this device came first: try again",15:"you have no such device",16:"new users need an invitation here: register with --invite CODE",17:"this invitation is unknown, used or expired",18:"registration is closed",19:"this cluster is not linked to the one after the @",20:"the other cluster is not answering: try again later",21:"another room has this name",22:"a room's name starts with a–z or 0–9, and has at most 32 of these, '.', '_' and '-'",23:"only the room's owners or moderators may do this",24:"you are banned from this room: ask one of its moderators",25:"there are too many members or rooms (10,000 in a room; 5,000 rooms created by one user)",26:"a topic is one line of at most 400 bytes",27:"this room is archived: it can only be read",28:"somebody else changed the room just now: check it and try again",29:"only users of the room's own cluster may do this or be moderators",30:"rooms work once all servers are up and have this version",31:"this conversation has no such message, or it was deleted",32:"only its author may edit a message; moderators may delete it, too",33:"editing, deleting and reacting work once all servers are up and have this version",34:"the other cluster must be upgraded to support edits, deletions and reactions",35:"this room is no longer shared with your cluster",36:"the other cluster's servers are too old to share rooms",37:"too many searches are running on this server: try again",38:"to change a guest's message, all clusters in this room need version 0.4.0 or later",39:"this works once all servers are up and have this version",40:"this account is disabled: ask an administrator",41:"somebody else changed the account just now: check it and try again",42:"a linked cluster is too old for renamed and deleted users",43:"this name belongs to a person, not to a bot",44:"a label is one line of at most 64 bytes",45:"a user has at most 256 tokens: revoke one first",46:"your quota is used up: delete messages, or ask an administrator",47:"some messages are missing, because the servers that hold them are down or have damaged copies: try again later",48:"the servers that held this message have lost it: send it again",54:"too many urgent messages (3 open, 20 a day, 16 open in a room): cancel one, or send a plain one",55:"an urgent message pages 1 to 2,000 other people who are here: name them with @",56:"urgent messages stay within one cluster: send a plain one",57:"there is no such team: an administrator can add it",58:"you may not change this team: ask an administrator",59:"a name is unknown, disabled or a bot: check the list",60:"a team has at most 50 members, and a cluster 100 teams",61:"you have muted 500 conversations: unmute one first",62:"this is not the code in the drill's push notification"};
/** @type {Record<string, string | undefined>} */
export const SWITCHES = {"private on":"made the room private","private off":"made the room public","moderated on":"allowed only moderators to write","moderated off":"allowed everybody to write","shared-history on":"let new members read the history from here on","shared-history off":"hid earlier messages from new members","default on":"made this a default room for new users","default off":"stopped adding new users to this room","archived on":"archived the room","archived off":"reopened the room","open-topic on":"turned open-topic on","open-topic off":"turned open-topic off","mention-all on":"allowed every member to use @all","mention-all off":"limited @all to moderators, if there are more than 20 members"};
export const ALERT_WORDS = {firing:["firing"],denial:["not"],negation:["no", "non", "never", "false", "partial", "partially", "closed", "deactivated", "gave", "giving"],ended:["resolved", "recovered", "cleared", "restored", "fixed"],good:["ok", "up", "recovery", "success", "successful", "succeeded", "passed", "passing", "healthy", "operational", "online", "responding", "🟢"],bad:["alerting", "alarm", "fired", "triggered", "down", "critical", "crit", "fatal", "emergency", "error", "errored", "fail", "failed", "failing", "failure", "broken", "crashed", "problem", "outage", "offline", "unhealthy", "unavailable", "unreachable", "open", "trigger", "unresolved", "timeout", "breached", "exceeded", "violation", "danger", "🔴"],warning:["warning", "warn", "degraded", "unstable", "trouble", "acknowledged", "investigating", "identified", "anomalous", "aborted", "expired", "expiring", "missed", "missing", "late", "insufficient", "🟠", "🟡"]};
