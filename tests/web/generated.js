/** @typedef {{group: number, upto: bigint, outcomes: Outcome[], expected: bigint, position?: Position}} Ack */
/** @typedef {{request: number}} AskDeviceNames */
/** @typedef {{request: number}} AskIrcAccess */
/** @typedef {{request: number}} AskIrcServers */
/** @typedef {{request: number}} AskPush */
/** @typedef {{request: number}} AskWebUrls */
/** @typedef {{fullName?: string, away?: string, unreadMark?: UnreadMark, deviceName?: DeviceName, pin?: PinChange, openMentions?: OpenMentions, favourite?: Favourite, subscribe?: PushEndpoint, unsubscribe?: Uint8Array<ArrayBuffer>, testPush?: Uint8Array<ArrayBuffer>, acknowledge?: UrgentRef, endUrgent?: UrgentRef, irc?: IrcProfile}} Attribute */
/** @typedef {{user?: UserId, name: string, token: Uint8Array<ArrayBuffer>}} Authenticated */
/** @typedef {{kind: number, data: Uint8Array<ArrayBuffer>, refersTo?: MessageId}} Body */
/** @typedef {{retryAfterMs: number}} Busy */
/** @typedef {{id: Uint8Array<ArrayBuffer>}} CancelUpload */
/** @typedef {{request: number, old: string, new: string, keepDevices: boolean}} ChangePassword */
/** @typedef {{request: number, room: bigint, action?: RoomAction}} ChangeRoom */
/** @typedef {{hello?: Hello, register?: Register, login?: Login, token?: Token, resume?: Resume, send?: Send, mark?: Mark, fetch?: Fetch, lookup?: Lookup, ping?: Ping, devices?: Devices, revoke?: Revoke, changePassword?: ChangePassword, changeRoom?: ChangeRoom, rooms?: Rooms, members?: Members, search?: Search, fetchMessage?: FetchMessage, setPresence?: SetPresence, writing?: Writing, stopSearch?: StopSearch, newToken?: NewToken, askIrcAccess?: AskIrcAccess, setAttribute?: SetAttribute, watchPeople?: WatchPeople, askDeviceNames?: AskDeviceNames, suggestDeviceName?: SuggestDeviceName, upload?: Upload, cancelUpload?: CancelUpload, fetchFile?: FetchFile, askIrcServers?: AskIrcServers, askWebUrls?: AskWebUrls, pair?: Pair, newDeviceLink?: NewDeviceLink, askPush?: AskPush}} ClientFrame */
/** @typedef {{leaderSeat: number, term: bigint, live: number, voters: number}} Cluster */
/** @typedef {{id: bigint, kind: number, members: Member[], lastSeq: bigint, title: string, lastAtMs: bigint, room?: RoomInfo}} Conversation */
/** @typedef {{conversations: Conversation[]}} Conversations */
/** @typedef {{name: string, topic: string, private: boolean}} CreateRoom */
/** @typedef {{cluster: Uint8Array<ArrayBuffer>, generation: bigint, positions: Position[]}} Cursor */
/** @typedef {{conversation: bigint, mentions: bigint[], pins: Pin[], unreadMark?: UnreadMark, openMentions: boolean, favourite: boolean, urgent: UrgentInfo[]}} Details */
/** @typedef {{id: Uint8Array<ArrayBuffer>, addedAtMs: bigint, seenAtMs: bigint, revoked: boolean, own: boolean}} DeviceInfo */
/** @typedef {{request: number, link: string, device: Uint8Array<ArrayBuffer>, validMs: number, qrWidth: number, qr: Uint8Array<ArrayBuffer>}} DeviceLink */
/** @typedef {{request: number, devices: DeviceInfo[]}} DeviceList */
/** @typedef {{device: Uint8Array<ArrayBuffer>, name: string}} DeviceName */
/** @typedef {{request: number, devices: DeviceName[]}} DeviceNames */
/** @typedef {{request: number}} Devices */
/** @typedef {{request: number}} Done */
/** @typedef {{conversation: bigint, on: boolean}} Favourite */
/** @typedef {{features: bigint}} Features */
/** @typedef {{request: number, conversation: bigint, from: bigint, to: bigint, current: boolean, withChanges: boolean}} Fetch */
/** @typedef {{request: number, range?: FileRange}} FetchFile */
/** @typedef {{request: number, conversation: bigint, message?: MessageId, withChanges: boolean}} FetchMessage */
/** @typedef {{request: number, part?: FilePart}} FetchedFile */
/** @typedef {{name: string, size: bigint, sha256: Uint8Array<ArrayBuffer>, width: number, height: number}} FileInfo */
/** @typedef {{info?: FileInfo, data: Uint8Array<ArrayBuffer>}} FilePart */
/** @typedef {{message?: MessageId, offset: bigint, length: number}} FileRange */
/** @typedef {{request: number, user?: UserId, name: string, conversation: bigint}} Found */
/** @typedef {{code: number, text: string, retryAfterMs: number}} GoAway */
/** @typedef {{conversation: bigint, seq: bigint}} Have */
/** @typedef {{min: number, max: number, features: bigint, purpose: number, device: Uint8Array<ArrayBuffer>, placed: boolean, cluster: Uint8Array<ArrayBuffer>, eventsAfter?: bigint}} Hello */
/** @typedef {{request: number, conversation: bigint, from: bigint, to: bigint, runs: Run[]}} History */
/** @typedef {{request: number, hosts: string[], port: number, tls: boolean, fingerprint: Uint8Array<ArrayBuffer>, tokens: TokenLabel[]}} IrcAccess */
/** @typedef {{nick: string, username: string, realName: string, bot: boolean}} IrcProfile */
/** @typedef {{host: string, port: number, tls: boolean, fingerprint: Uint8Array<ArrayBuffer>}} IrcServer */
/** @typedef {{request: number, servers: IrcServer[], unknown: string[]}} IrcServers */
/** @typedef {{name: string, password: string, deviceKey: Uint8Array<ArrayBuffer>}} Login */
/** @typedef {{request: number, name: string}} Lookup */
/** @typedef {{marks: MarkEntry[]}} Mark */
/** @typedef {{conversation: bigint, delivered: bigint, read: bigint, user?: UserId}} MarkEntry */
/** @typedef {{marks: MarkEntry[]}} Marked */
/** @typedef {{request: number, runs: Run[], backToMs: bigint, searched: bigint}} Matches */
/** @typedef {{user?: UserId, name: string, delivered: bigint, read: bigint, role: number}} Member */
/** @typedef {{request: number, room: bigint, members: Member[], more: boolean, openTopic?: boolean, voiced: UserId[]}} MemberList */
/** @typedef {{request: number, room: bigint, after?: UserId}} Members */
/** @typedef {{origin: Uint8Array<ArrayBuffer>, device: Uint8Array<ArrayBuffer>, group: number, number: bigint}} MessageId */
/** @typedef {{request: number, url: string}} NewDeviceLink */
/** @typedef {{request: number, device: Uint8Array<ArrayBuffer>, tokenHash: Uint8Array<ArrayBuffer>, label: string, noReplay: boolean}} NewToken */
/** @typedef {{room: bigint, on: boolean, version: bigint}} OpenMentions */
/** @typedef {{firstNumber: bigint, count: number, conversation: bigint, firstSeq: bigint, atMs: bigint, refusal: number}} Outcome */
/** @typedef {{secret: Uint8Array<ArrayBuffer>, deviceKey: Uint8Array<ArrayBuffer>}} Pair */
/** @typedef {{people: Person[], completeMs?: bigint}} People */
/** @typedef {{user?: UserId, name: string, fullName: string, away: string, bot: boolean, disabled: boolean}} Person */
/** @typedef {{message?: MessageId, seq: bigint}} Pin */
/** @typedef {{room: bigint, pin?: Pin, on: boolean}} PinChange */
/** @typedef {{token: bigint}} Ping */
/** @typedef {{token: bigint}} Pong */
/** @typedef {{group: number, index: bigint}} Position */
/** @typedef {{online: UserNumbers[], offline: UserNumbers[], rooms: RoomPresence[], writing: Writer[]}} Presence */
/** @typedef {{kind: number, url: string, publicKey: Uint8Array<ArrayBuffer>, auth: Uint8Array<ArrayBuffer>, page: string, withText: boolean}} PushEndpoint */
/** @typedef {{request: number, state: number, key: Uint8Array<ArrayBuffer>, subscriptions: SubscriptionInfo[], hosts: string[]}} PushInfo */
/** @typedef {{sends: SendState[], window: number, windowBytes: number, cursor?: Cursor}} Ready */
/** @typedef {{to?: ServerAddress}} Redirect */
/** @typedef {{request: number, code: number, text: string}} Refused */
/** @typedef {{name: string, password: string, deviceKey: Uint8Array<ArrayBuffer>, invite: string}} Register */
/** @typedef {{cursor?: Cursor, have: Have[]}} Resume */
/** @typedef {{request: number, device: Uint8Array<ArrayBuffer>}} Revoke */
/** @typedef {{user?: UserId, role: number}} RoleChange */
/** @typedef {{create?: CreateRoom, name?: string, topic?: string, private?: boolean, moderated?: boolean, sharedHistory?: boolean, default?: boolean, archived?: boolean, role?: RoleChange, notify?: number, remove?: RoomRemoval, voice?: VoiceChange, openTopic?: boolean, version: bigint}} RoomAction */
/** @typedef {{topic: string, private: boolean, moderated: boolean, archived: boolean, default: boolean, sharedHistory: boolean, members: number, version: bigint, role: number, notify: number, visibleFrom: bigint, pushedFrom: bigint, read: bigint, unread: bigint, mentions: number, since: bigint}} RoomInfo */
/** @typedef {{request: number, rooms: Conversation[], more: boolean}} RoomList */
/** @typedef {{room: bigint, online: number}} RoomPresence */
/** @typedef {{user?: UserId, reason: string}} RoomRemoval */
/** @typedef {{request: number, search: string, after: string}} Rooms */
/** @typedef {{conversation: bigint, firstSeq: bigint, atMs: bigint, sender?: UserId, origin: Uint8Array<ArrayBuffer>, device: Uint8Array<ArrayBuffer>, group: number, firstNumber: bigint, bodies: Body[], senderName: string}} Run */
/** @typedef {{runs: Run[], index: bigint}} Runs */
/** @typedef {{request: number, words: string[], author: string, place: string, afterMs: bigint, beforeMs: bigint, limit: number}} Search */
/** @typedef {{request: number, searched: bigint, more: boolean}} Searched */
/** @typedef {{runs: SendRun[], confirmed: bigint, signature: Uint8Array<ArrayBuffer>}} Send */
/** @typedef {{group: number, firstNumber: bigint, conversation?: bigint, user?: UserId, bodies: Body[]}} SendRun */
/** @typedef {{group: number, lastNumber: bigint}} SendState */
/** @typedef {{seat: number, host: string, client: number, peer: number}} ServerAddress */
/** @typedef {{welcome?: Welcome, redirect?: Redirect, refused?: Refused, authenticated?: Authenticated, ready?: Ready, conversations?: Conversations, push?: Runs, ack?: Ack, marked?: Marked, history?: History, found?: Found, busy?: Busy, goAway?: GoAway, pong?: Pong, cluster?: Cluster, deviceList?: DeviceList, done?: Done, roomList?: RoomList, memberList?: MemberList, matches?: Matches, searched?: Searched, features?: Features, presence?: Presence, ircAccess?: IrcAccess, details?: Details, people?: People, deviceNames?: DeviceNames, uploaded?: Uploaded, uploadRefused?: UploadRefused, fetchedFile?: FetchedFile, ircServers?: IrcServers, webUrls?: WebUrls, deviceLink?: DeviceLink, pushInfo?: PushInfo}} ServerFrame */
/** @typedef {{request: number, attribute?: Attribute}} SetAttribute */
/** @typedef {{visible: boolean, others: boolean}} SetPresence */
/** @typedef {{request: number}} StopSearch */
/** @typedef {{device: Uint8Array<ArrayBuffer>, kind: number, host: string, withText: boolean, sinceMs: bigint, testMs: bigint, acceptedMs: bigint, shownMs: bigint, rejection: number}} SubscriptionInfo */
/** @typedef {{name: string}} SuggestDeviceName */
/** @typedef {{name: string, token: Uint8Array<ArrayBuffer>, signature: Uint8Array<ArrayBuffer>}} Token */
/** @typedef {{device: Uint8Array<ArrayBuffer>, label: string}} TokenLabel */
/** @typedef {{conversation: bigint, first: bigint, count: bigint}} UnreadMark */
/** @typedef {{request: number, id: Uint8Array<ArrayBuffer>, conversation?: bigint, user?: UserId, info?: FileInfo, offset: bigint, data: Uint8Array<ArrayBuffer>, pipelined: boolean}} Upload */
/** @typedef {{request: number, code: number, limit: bigint, text: string}} UploadRefused */
/** @typedef {{request: number, stored: bigint}} Uploaded */
/** @typedef {{seq: bigint, isDrill: boolean, isOpen: boolean, recipients: UrgentRecipient[], message?: MessageId, sender: string}} UrgentInfo */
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
/** @type {Record<string, [number, string, string, "plain" | "optional" | "repeated"][]>} */
export const MESSAGES = {
  Ack: [[1,"group","TYPE_UINT32","plain"],[2,"upto","TYPE_UINT64","plain"],[3,"outcomes","Outcome","repeated"],[4,"expected","TYPE_UINT64","plain"],[5,"position","Position","optional"]],
  AskDeviceNames: [[1,"request","TYPE_UINT32","plain"]],
  AskIrcAccess: [[1,"request","TYPE_UINT32","plain"]],
  AskIrcServers: [[1,"request","TYPE_UINT32","plain"]],
  AskPush: [[1,"request","TYPE_UINT32","plain"]],
  AskWebUrls: [[1,"request","TYPE_UINT32","plain"]],
  Attribute: [[1,"fullName","TYPE_STRING","optional"],[2,"away","TYPE_STRING","optional"],[3,"unreadMark","UnreadMark","optional"],[4,"deviceName","DeviceName","optional"],[5,"pin","PinChange","optional"],[6,"openMentions","OpenMentions","optional"],[7,"favourite","Favourite","optional"],[8,"subscribe","PushEndpoint","optional"],[9,"unsubscribe","TYPE_BYTES","optional"],[10,"testPush","TYPE_BYTES","optional"],[11,"acknowledge","UrgentRef","optional"],[12,"endUrgent","UrgentRef","optional"],[40,"irc","IrcProfile","optional"]],
  Authenticated: [[1,"user","UserId","optional"],[2,"name","TYPE_STRING","plain"],[3,"token","TYPE_BYTES","plain"]],
  Body: [[1,"kind","TYPE_UINT32","plain"],[2,"data","TYPE_BYTES","plain"],[3,"refersTo","MessageId","optional"]],
  Busy: [[1,"retryAfterMs","TYPE_UINT32","plain"]],
  CancelUpload: [[1,"id","TYPE_BYTES","plain"]],
  ChangePassword: [[1,"request","TYPE_UINT32","plain"],[2,"old","TYPE_STRING","plain"],[3,"new","TYPE_STRING","plain"],[4,"keepDevices","TYPE_BOOL","plain"]],
  ChangeRoom: [[1,"request","TYPE_UINT32","plain"],[2,"room","TYPE_UINT64","plain"],[3,"action","RoomAction","optional"]],
  ClientFrame: [[1,"hello","Hello","optional"],[2,"register","Register","optional"],[3,"login","Login","optional"],[4,"token","Token","optional"],[5,"resume","Resume","optional"],[6,"send","Send","optional"],[7,"mark","Mark","optional"],[8,"fetch","Fetch","optional"],[9,"lookup","Lookup","optional"],[10,"ping","Ping","optional"],[11,"devices","Devices","optional"],[12,"revoke","Revoke","optional"],[13,"changePassword","ChangePassword","optional"],[16,"changeRoom","ChangeRoom","optional"],[17,"rooms","Rooms","optional"],[18,"members","Members","optional"],[19,"search","Search","optional"],[20,"fetchMessage","FetchMessage","optional"],[22,"setPresence","SetPresence","optional"],[23,"writing","Writing","optional"],[24,"stopSearch","StopSearch","optional"],[30,"newToken","NewToken","optional"],[31,"askIrcAccess","AskIrcAccess","optional"],[32,"setAttribute","SetAttribute","optional"],[33,"watchPeople","WatchPeople","optional"],[34,"askDeviceNames","AskDeviceNames","optional"],[35,"suggestDeviceName","SuggestDeviceName","optional"],[36,"upload","Upload","optional"],[37,"cancelUpload","CancelUpload","optional"],[38,"fetchFile","FetchFile","optional"],[40,"askIrcServers","AskIrcServers","optional"],[41,"askWebUrls","AskWebUrls","optional"],[42,"pair","Pair","optional"],[43,"newDeviceLink","NewDeviceLink","optional"],[44,"askPush","AskPush","optional"]],
  Cluster: [[1,"leaderSeat","TYPE_UINT32","plain"],[2,"term","TYPE_UINT64","plain"],[3,"live","TYPE_UINT32","plain"],[4,"voters","TYPE_UINT32","plain"]],
  Conversation: [[1,"id","TYPE_UINT64","plain"],[2,"kind","TYPE_UINT32","plain"],[3,"members","Member","repeated"],[4,"lastSeq","TYPE_UINT64","plain"],[5,"title","TYPE_STRING","plain"],[6,"lastAtMs","TYPE_UINT64","plain"],[7,"room","RoomInfo","optional"]],
  Conversations: [[1,"conversations","Conversation","repeated"]],
  CreateRoom: [[1,"name","TYPE_STRING","plain"],[2,"topic","TYPE_STRING","plain"],[3,"private","TYPE_BOOL","plain"]],
  Cursor: [[1,"cluster","TYPE_BYTES","plain"],[2,"generation","TYPE_UINT64","plain"],[3,"positions","Position","repeated"]],
  Details: [[1,"conversation","TYPE_UINT64","plain"],[2,"mentions","TYPE_UINT64","repeated"],[3,"pins","Pin","repeated"],[4,"unreadMark","UnreadMark","optional"],[5,"openMentions","TYPE_BOOL","plain"],[6,"favourite","TYPE_BOOL","plain"],[7,"urgent","UrgentInfo","repeated"]],
  DeviceInfo: [[1,"id","TYPE_BYTES","plain"],[2,"addedAtMs","TYPE_UINT64","plain"],[3,"seenAtMs","TYPE_UINT64","plain"],[4,"revoked","TYPE_BOOL","plain"],[5,"own","TYPE_BOOL","plain"]],
  DeviceLink: [[1,"request","TYPE_UINT32","plain"],[2,"link","TYPE_STRING","plain"],[3,"device","TYPE_BYTES","plain"],[4,"validMs","TYPE_UINT32","plain"],[5,"qrWidth","TYPE_UINT32","plain"],[6,"qr","TYPE_BYTES","plain"]],
  DeviceList: [[1,"request","TYPE_UINT32","plain"],[2,"devices","DeviceInfo","repeated"]],
  DeviceName: [[1,"device","TYPE_BYTES","plain"],[2,"name","TYPE_STRING","plain"]],
  DeviceNames: [[1,"request","TYPE_UINT32","plain"],[2,"devices","DeviceName","repeated"]],
  Devices: [[1,"request","TYPE_UINT32","plain"]],
  Done: [[1,"request","TYPE_UINT32","plain"]],
  Favourite: [[1,"conversation","TYPE_UINT64","plain"],[2,"on","TYPE_BOOL","plain"]],
  Features: [[1,"features","TYPE_UINT64","plain"]],
  Fetch: [[1,"request","TYPE_UINT32","plain"],[2,"conversation","TYPE_UINT64","plain"],[3,"from","TYPE_UINT64","plain"],[4,"to","TYPE_UINT64","plain"],[5,"current","TYPE_BOOL","plain"],[6,"withChanges","TYPE_BOOL","plain"]],
  FetchFile: [[1,"request","TYPE_UINT32","plain"],[2,"range","FileRange","optional"]],
  FetchMessage: [[1,"request","TYPE_UINT32","plain"],[2,"conversation","TYPE_UINT64","plain"],[3,"message","MessageId","optional"],[4,"withChanges","TYPE_BOOL","plain"]],
  FetchedFile: [[1,"request","TYPE_UINT32","plain"],[2,"part","FilePart","optional"]],
  FileInfo: [[1,"name","TYPE_STRING","plain"],[2,"size","TYPE_UINT64","plain"],[3,"sha256","TYPE_BYTES","plain"],[4,"width","TYPE_UINT32","plain"],[5,"height","TYPE_UINT32","plain"]],
  FilePart: [[1,"info","FileInfo","optional"],[2,"data","TYPE_BYTES","plain"]],
  FileRange: [[1,"message","MessageId","optional"],[2,"offset","TYPE_UINT64","plain"],[3,"length","TYPE_UINT32","plain"]],
  Found: [[1,"request","TYPE_UINT32","plain"],[2,"user","UserId","optional"],[3,"name","TYPE_STRING","plain"],[4,"conversation","TYPE_UINT64","plain"]],
  GoAway: [[1,"code","TYPE_UINT32","plain"],[2,"text","TYPE_STRING","plain"],[3,"retryAfterMs","TYPE_UINT32","plain"]],
  Have: [[1,"conversation","TYPE_UINT64","plain"],[2,"seq","TYPE_UINT64","plain"]],
  Hello: [[1,"min","TYPE_UINT32","plain"],[2,"max","TYPE_UINT32","plain"],[3,"features","TYPE_UINT64","plain"],[4,"purpose","TYPE_UINT32","plain"],[5,"device","TYPE_BYTES","plain"],[6,"placed","TYPE_BOOL","plain"],[7,"cluster","TYPE_BYTES","plain"],[8,"eventsAfter","TYPE_UINT64","optional"]],
  History: [[1,"request","TYPE_UINT32","plain"],[2,"conversation","TYPE_UINT64","plain"],[3,"from","TYPE_UINT64","plain"],[4,"to","TYPE_UINT64","plain"],[5,"runs","Run","repeated"]],
  IrcAccess: [[1,"request","TYPE_UINT32","plain"],[2,"hosts","TYPE_STRING","repeated"],[3,"port","TYPE_UINT32","plain"],[4,"tls","TYPE_BOOL","plain"],[5,"fingerprint","TYPE_BYTES","plain"],[6,"tokens","TokenLabel","repeated"]],
  IrcProfile: [[1,"nick","TYPE_STRING","plain"],[2,"username","TYPE_STRING","plain"],[3,"realName","TYPE_STRING","plain"],[4,"bot","TYPE_BOOL","plain"]],
  IrcServer: [[1,"host","TYPE_STRING","plain"],[2,"port","TYPE_UINT32","plain"],[3,"tls","TYPE_BOOL","plain"],[4,"fingerprint","TYPE_BYTES","plain"]],
  IrcServers: [[1,"request","TYPE_UINT32","plain"],[2,"servers","IrcServer","repeated"],[3,"unknown","TYPE_STRING","repeated"]],
  Login: [[1,"name","TYPE_STRING","plain"],[2,"password","TYPE_STRING","plain"],[3,"deviceKey","TYPE_BYTES","plain"]],
  Lookup: [[1,"request","TYPE_UINT32","plain"],[2,"name","TYPE_STRING","plain"]],
  Mark: [[1,"marks","MarkEntry","repeated"]],
  MarkEntry: [[1,"conversation","TYPE_UINT64","plain"],[2,"delivered","TYPE_UINT64","plain"],[3,"read","TYPE_UINT64","plain"],[4,"user","UserId","optional"]],
  Marked: [[1,"marks","MarkEntry","repeated"]],
  Matches: [[1,"request","TYPE_UINT32","plain"],[2,"runs","Run","repeated"],[3,"backToMs","TYPE_UINT64","plain"],[4,"searched","TYPE_UINT64","plain"]],
  Member: [[1,"user","UserId","optional"],[2,"name","TYPE_STRING","plain"],[3,"delivered","TYPE_UINT64","plain"],[4,"read","TYPE_UINT64","plain"],[5,"role","TYPE_UINT32","plain"]],
  MemberList: [[1,"request","TYPE_UINT32","plain"],[2,"room","TYPE_UINT64","plain"],[3,"members","Member","repeated"],[4,"more","TYPE_BOOL","plain"],[5,"openTopic","TYPE_BOOL","optional"],[6,"voiced","UserId","repeated"]],
  Members: [[1,"request","TYPE_UINT32","plain"],[2,"room","TYPE_UINT64","plain"],[3,"after","UserId","optional"]],
  MessageId: [[1,"origin","TYPE_BYTES","plain"],[2,"device","TYPE_BYTES","plain"],[3,"group","TYPE_UINT32","plain"],[4,"number","TYPE_UINT64","plain"]],
  NewDeviceLink: [[1,"request","TYPE_UINT32","plain"],[2,"url","TYPE_STRING","plain"]],
  NewToken: [[1,"request","TYPE_UINT32","plain"],[2,"device","TYPE_BYTES","plain"],[3,"tokenHash","TYPE_BYTES","plain"],[4,"label","TYPE_STRING","plain"],[5,"noReplay","TYPE_BOOL","plain"]],
  OpenMentions: [[1,"room","TYPE_UINT64","plain"],[2,"on","TYPE_BOOL","plain"],[3,"version","TYPE_UINT64","plain"]],
  Outcome: [[1,"firstNumber","TYPE_UINT64","plain"],[2,"count","TYPE_UINT32","plain"],[3,"conversation","TYPE_UINT64","plain"],[4,"firstSeq","TYPE_UINT64","plain"],[5,"atMs","TYPE_UINT64","plain"],[6,"refusal","TYPE_UINT32","plain"]],
  Pair: [[1,"secret","TYPE_BYTES","plain"],[2,"deviceKey","TYPE_BYTES","plain"]],
  People: [[1,"people","Person","repeated"],[2,"completeMs","TYPE_UINT64","optional"]],
  Person: [[1,"user","UserId","optional"],[2,"name","TYPE_STRING","plain"],[3,"fullName","TYPE_STRING","plain"],[4,"away","TYPE_STRING","plain"],[5,"bot","TYPE_BOOL","plain"],[6,"disabled","TYPE_BOOL","plain"]],
  Pin: [[1,"message","MessageId","optional"],[2,"seq","TYPE_UINT64","plain"]],
  PinChange: [[1,"room","TYPE_UINT64","plain"],[2,"pin","Pin","optional"],[3,"on","TYPE_BOOL","plain"]],
  Ping: [[1,"token","TYPE_UINT64","plain"]],
  Pong: [[1,"token","TYPE_UINT64","plain"]],
  Position: [[1,"group","TYPE_UINT32","plain"],[2,"index","TYPE_UINT64","plain"]],
  Presence: [[1,"online","UserNumbers","repeated"],[2,"offline","UserNumbers","repeated"],[3,"rooms","RoomPresence","repeated"],[4,"writing","Writer","repeated"]],
  PushEndpoint: [[1,"kind","TYPE_UINT32","plain"],[2,"url","TYPE_STRING","plain"],[3,"publicKey","TYPE_BYTES","plain"],[4,"auth","TYPE_BYTES","plain"],[5,"page","TYPE_STRING","plain"],[6,"withText","TYPE_BOOL","plain"]],
  PushInfo: [[1,"request","TYPE_UINT32","plain"],[2,"state","TYPE_UINT32","plain"],[3,"key","TYPE_BYTES","plain"],[4,"subscriptions","SubscriptionInfo","repeated"],[5,"hosts","TYPE_STRING","repeated"]],
  Ready: [[1,"sends","SendState","repeated"],[2,"window","TYPE_UINT32","plain"],[3,"windowBytes","TYPE_UINT32","plain"],[4,"cursor","Cursor","optional"]],
  Redirect: [[1,"to","ServerAddress","optional"]],
  Refused: [[1,"request","TYPE_UINT32","plain"],[2,"code","TYPE_UINT32","plain"],[3,"text","TYPE_STRING","plain"]],
  Register: [[1,"name","TYPE_STRING","plain"],[2,"password","TYPE_STRING","plain"],[3,"deviceKey","TYPE_BYTES","plain"],[4,"invite","TYPE_STRING","plain"]],
  Resume: [[1,"cursor","Cursor","optional"],[2,"have","Have","repeated"]],
  Revoke: [[1,"request","TYPE_UINT32","plain"],[2,"device","TYPE_BYTES","plain"]],
  RoleChange: [[1,"user","UserId","optional"],[2,"role","TYPE_UINT32","plain"]],
  RoomAction: [[1,"create","CreateRoom","optional"],[2,"name","TYPE_STRING","optional"],[3,"topic","TYPE_STRING","optional"],[4,"private","TYPE_BOOL","optional"],[5,"moderated","TYPE_BOOL","optional"],[6,"sharedHistory","TYPE_BOOL","optional"],[7,"default","TYPE_BOOL","optional"],[8,"archived","TYPE_BOOL","optional"],[9,"role","RoleChange","optional"],[10,"notify","TYPE_UINT32","optional"],[12,"remove","RoomRemoval","optional"],[13,"voice","VoiceChange","optional"],[14,"openTopic","TYPE_BOOL","optional"],[11,"version","TYPE_UINT64","plain"]],
  RoomInfo: [[1,"topic","TYPE_STRING","plain"],[2,"private","TYPE_BOOL","plain"],[3,"moderated","TYPE_BOOL","plain"],[4,"archived","TYPE_BOOL","plain"],[5,"default","TYPE_BOOL","plain"],[6,"sharedHistory","TYPE_BOOL","plain"],[7,"members","TYPE_UINT32","plain"],[8,"version","TYPE_UINT64","plain"],[9,"role","TYPE_UINT32","plain"],[10,"notify","TYPE_UINT32","plain"],[11,"visibleFrom","TYPE_UINT64","plain"],[12,"pushedFrom","TYPE_UINT64","plain"],[13,"read","TYPE_UINT64","plain"],[14,"unread","TYPE_UINT64","plain"],[15,"mentions","TYPE_UINT32","plain"],[16,"since","TYPE_UINT64","plain"]],
  RoomList: [[1,"request","TYPE_UINT32","plain"],[2,"rooms","Conversation","repeated"],[3,"more","TYPE_BOOL","plain"]],
  RoomPresence: [[1,"room","TYPE_UINT64","plain"],[2,"online","TYPE_UINT32","plain"]],
  RoomRemoval: [[1,"user","UserId","optional"],[2,"reason","TYPE_STRING","plain"]],
  Rooms: [[1,"request","TYPE_UINT32","plain"],[2,"search","TYPE_STRING","plain"],[3,"after","TYPE_STRING","plain"]],
  Run: [[1,"conversation","TYPE_UINT64","plain"],[2,"firstSeq","TYPE_UINT64","plain"],[3,"atMs","TYPE_UINT64","plain"],[4,"sender","UserId","optional"],[5,"origin","TYPE_BYTES","plain"],[6,"device","TYPE_BYTES","plain"],[7,"group","TYPE_UINT32","plain"],[8,"firstNumber","TYPE_UINT64","plain"],[9,"bodies","Body","repeated"],[10,"senderName","TYPE_STRING","plain"]],
  Runs: [[1,"runs","Run","repeated"],[2,"index","TYPE_UINT64","plain"]],
  Search: [[1,"request","TYPE_UINT32","plain"],[2,"words","TYPE_STRING","repeated"],[3,"author","TYPE_STRING","plain"],[4,"place","TYPE_STRING","plain"],[5,"afterMs","TYPE_UINT64","plain"],[6,"beforeMs","TYPE_UINT64","plain"],[7,"limit","TYPE_UINT32","plain"]],
  Searched: [[1,"request","TYPE_UINT32","plain"],[2,"searched","TYPE_UINT64","plain"],[3,"more","TYPE_BOOL","plain"]],
  Send: [[1,"runs","SendRun","repeated"],[2,"confirmed","TYPE_UINT64","plain"],[3,"signature","TYPE_BYTES","plain"]],
  SendRun: [[1,"group","TYPE_UINT32","plain"],[2,"firstNumber","TYPE_UINT64","plain"],[3,"conversation","TYPE_UINT64","optional"],[4,"user","UserId","optional"],[5,"bodies","Body","repeated"]],
  SendState: [[1,"group","TYPE_UINT32","plain"],[2,"lastNumber","TYPE_UINT64","plain"]],
  ServerAddress: [[1,"seat","TYPE_UINT32","plain"],[2,"host","TYPE_STRING","plain"],[3,"client","TYPE_UINT32","plain"],[4,"peer","TYPE_UINT32","plain"]],
  ServerFrame: [[1,"welcome","Welcome","optional"],[2,"redirect","Redirect","optional"],[5,"refused","Refused","optional"],[6,"authenticated","Authenticated","optional"],[7,"ready","Ready","optional"],[8,"conversations","Conversations","optional"],[9,"push","Runs","optional"],[10,"ack","Ack","optional"],[11,"marked","Marked","optional"],[12,"history","History","optional"],[13,"found","Found","optional"],[14,"busy","Busy","optional"],[15,"goAway","GoAway","optional"],[16,"pong","Pong","optional"],[17,"cluster","Cluster","optional"],[18,"deviceList","DeviceList","optional"],[19,"done","Done","optional"],[22,"roomList","RoomList","optional"],[23,"memberList","MemberList","optional"],[24,"matches","Matches","optional"],[25,"searched","Searched","optional"],[26,"features","Features","optional"],[28,"presence","Presence","optional"],[30,"ircAccess","IrcAccess","optional"],[32,"details","Details","optional"],[33,"people","People","optional"],[34,"deviceNames","DeviceNames","optional"],[36,"uploaded","Uploaded","optional"],[37,"uploadRefused","UploadRefused","optional"],[38,"fetchedFile","FetchedFile","optional"],[40,"ircServers","IrcServers","optional"],[41,"webUrls","WebUrls","optional"],[43,"deviceLink","DeviceLink","optional"],[44,"pushInfo","PushInfo","optional"]],
  SetAttribute: [[1,"request","TYPE_UINT32","plain"],[2,"attribute","Attribute","optional"]],
  SetPresence: [[1,"visible","TYPE_BOOL","plain"],[2,"others","TYPE_BOOL","plain"]],
  StopSearch: [[1,"request","TYPE_UINT32","plain"]],
  SubscriptionInfo: [[1,"device","TYPE_BYTES","plain"],[2,"kind","TYPE_UINT32","plain"],[3,"host","TYPE_STRING","plain"],[4,"withText","TYPE_BOOL","plain"],[5,"sinceMs","TYPE_UINT64","plain"],[6,"testMs","TYPE_UINT64","plain"],[7,"acceptedMs","TYPE_UINT64","plain"],[8,"shownMs","TYPE_UINT64","plain"],[9,"rejection","TYPE_UINT32","plain"]],
  SuggestDeviceName: [[1,"name","TYPE_STRING","plain"]],
  Token: [[1,"name","TYPE_STRING","plain"],[2,"token","TYPE_BYTES","plain"],[3,"signature","TYPE_BYTES","plain"]],
  TokenLabel: [[1,"device","TYPE_BYTES","plain"],[2,"label","TYPE_STRING","plain"]],
  UnreadMark: [[1,"conversation","TYPE_UINT64","plain"],[2,"first","TYPE_UINT64","plain"],[3,"count","TYPE_UINT64","plain"]],
  Upload: [[1,"request","TYPE_UINT32","plain"],[2,"id","TYPE_BYTES","plain"],[3,"conversation","TYPE_UINT64","optional"],[4,"user","UserId","optional"],[5,"info","FileInfo","optional"],[6,"offset","TYPE_UINT64","plain"],[7,"data","TYPE_BYTES","plain"],[8,"pipelined","TYPE_BOOL","plain"]],
  UploadRefused: [[1,"request","TYPE_UINT32","plain"],[2,"code","TYPE_UINT32","plain"],[3,"limit","TYPE_UINT64","plain"],[4,"text","TYPE_STRING","plain"]],
  Uploaded: [[1,"request","TYPE_UINT32","plain"],[2,"stored","TYPE_UINT64","plain"]],
  UrgentInfo: [[1,"seq","TYPE_UINT64","plain"],[2,"isDrill","TYPE_BOOL","plain"],[3,"isOpen","TYPE_BOOL","plain"],[4,"recipients","UrgentRecipient","repeated"],[5,"message","MessageId","optional"],[6,"sender","TYPE_STRING","plain"]],
  UrgentRecipient: [[1,"user","UserId","optional"],[2,"name","TYPE_STRING","plain"],[3,"reach","TYPE_UINT32","plain"],[4,"round","TYPE_UINT32","plain"],[5,"acknowledgedMs","TYPE_UINT64","plain"],[6,"isAwaited","TYPE_BOOL","plain"]],
  UrgentRef: [[1,"conversation","TYPE_UINT64","plain"],[2,"seq","TYPE_UINT64","plain"]],
  UserId: [[1,"cluster","TYPE_BYTES","plain"],[2,"number","TYPE_UINT64","plain"]],
  UserNumbers: [[1,"cluster","TYPE_BYTES","plain"],[2,"numbers","TYPE_UINT64","repeated"]],
  VoiceChange: [[1,"user","UserId","optional"],[2,"on","TYPE_BOOL","plain"]],
  WatchPeople: [[1,"sinceMs","TYPE_UINT64","plain"]],
  WebUrls: [[1,"request","TYPE_UINT32","plain"],[2,"urls","TYPE_STRING","repeated"],[3,"complete","TYPE_BOOL","plain"]],
  Welcome: [[1,"version","TYPE_UINT32","plain"],[2,"features","TYPE_UINT64","plain"],[3,"cluster","TYPE_BYTES","plain"],[4,"clusterName","TYPE_STRING","plain"],[5,"generation","TYPE_UINT64","plain"],[6,"seat","TYPE_UINT32","plain"],[7,"servers","ServerAddress","repeated"],[8,"state","Cluster","optional"],[9,"beganMs","TYPE_UINT64","plain"],[10,"former","TYPE_BYTES","repeated"],[11,"challenge","TYPE_BYTES","plain"]],
  Writer: [[1,"conversation","TYPE_UINT64","plain"],[2,"user","UserId","optional"]],
  Writing: [[1,"conversation","TYPE_UINT64","plain"]],
};
export const RELEASE = 0;
export const VERSION = 1;
export const PURPOSE_CHAT = 1;
export const WARNING = 4294967295;
export const ONLY_GROUP = 0;
export const PLACEHOLDER_DEVICE = 18446744073709551615n;
export const CLIENT_FEATURES = 766n;
export const Feature = {SUCCEEDS:2n,EDITS:16n,READ_ONLY:256n,FILE_PIECES:4096n,FAR_APART:8192n,EARLY_RESUME:16384n,FAVOURITES:32768n,PUSH:65536n};
export const Kind = {TEXT:1,NOTE:2,EDIT:3,DELETION:4,REACTION:5,DELETED:6,FILE:1718185061};
export const Role = {NONE:0,INVITED:1,MEMBER:2,MODERATOR:3,OWNER:4,BANNED:5};
export const Notify = {MENTIONS:0,ALL:1,NOTHING:2};
export const PushKind = {WEB:0,NTFY:1,IRC:2};
export const PushState = {OFF:0,ON:1,PAUSED:2};
export const Reach = {NO_SUBSCRIPTION:0,NOT_ACCEPTED:1,ACCEPTED:2,SHOWN:3,ACKNOWLEDGED:4};
export const CODES = {NO_SUCH_USER:3,UNKNOWN_DEVICE:7,BAD_CREDENTIALS:8,DEVICE_TAKEN:9,OVERLOADED:10,INVITATION_NEEDED:16,UNREACHABLE:20,NO_SUCH_MESSAGE:31,NO_EDITS_YET:33,HISTORY_UNAVAILABLE:47};
export const LIMITS = {bodyBytes:16384,favourites:100,fileChunk:65536,fileNameBytes:255,filePart:262144,marks:8,mentions:16,nearMarginMs:5,requests:8,searchBytes:4096,searchWords:16,smallRoom:20,socketMessage:16384,uploads:8,windowBytes:1048576,windowMessages:4096,writingIntervalMs:3000,writingMs:6000};
/** @type {Record<string, string | undefined>} */
export const REFUSALS = {1:"this name is taken",2:"a name starts with a–z, and has at most 32 of a–z, 0–9, '.', '_' and '-'",3:"there is no such user",4:"there is no such conversation",5:"you are not a member of this conversation",6:"a message has 1 byte to 16 KiB, a reaction at most 64 bytes",7:"this device is unknown here: log in with the password",8:"wrong name or password",9:"this device belongs to another user",10:"the server is overloaded: try again",11:"client and server have no protocol version in common",12:"this server belongs to another cluster",13:"protocol error: a message that is not allowed here",14:"another login of this device came first: try again",15:"you have no such device",16:"new users need an invitation here: register with --invite CODE",17:"this invitation is unknown, used or expired",18:"registration is closed",19:"this cluster is not linked to the one after the @",20:"the other cluster is not answering: try again later",21:"another room has this name",22:"a room's name starts with a–z or 0–9, and has at most 32 of these, '.', '_' and '-'",23:"only the room's owners or moderators may do this",24:"you are banned from this room: ask one of its moderators",25:"there are too many members or rooms (10,000 in a room; 5,000 rooms created by one user)",26:"a topic is one line of at most 400 bytes",27:"this room is archived: it can only be read",28:"somebody else changed the room just now: check it and try again",29:"only users of the room's own cluster may do this or be moderators",30:"rooms work once all servers are up and have this version",31:"this conversation has no such message, or it was deleted",32:"only its author may edit a message; moderators may delete it, too",33:"editing, deleting and reacting work once all servers are up and have this version",34:"the other cluster must be upgraded to support edits, deletions and reactions",35:"this room is no longer shared with your cluster",36:"the other cluster's servers are too old to share rooms",37:"too many searches are running on this server: try again",38:"to change a guest's message, all clusters in this room need version 0.4.0 or later",39:"this works once all servers are up and have this version",40:"this account is disabled: ask an administrator",41:"somebody else changed the account just now: check it and try again",42:"a linked cluster is too old for renamed and deleted users",43:"this name belongs to a person, not to a bot",44:"a label is one line of at most 64 bytes",45:"a user has at most 256 tokens: revoke one first",46:"your quota is used up: delete messages, or ask an administrator",47:"some messages are missing, because the servers that hold them are down or have damaged copies: try again later",48:"the servers that held this message have lost it: send it again",54:"too many urgent messages (3 open, 20 a day): call one off, or send a plain one",55:"an urgent message calls 1 to 100 other people who are here: name them with @",56:"urgent messages stay within one cluster: send a plain one"};
/** @type {Record<string, string | undefined>} */
export const SWITCHES = {"private on":"made the room private","private off":"made the room public","moderated on":"allowed only moderators to write","moderated off":"allowed everybody to write","shared-history on":"let new members read the history from here on","shared-history off":"hid earlier messages from new members","default on":"made this a default room for new users","default off":"stopped adding new users to this room","archived on":"archived the room","archived off":"reopened the room","open-topic on":"turned open-topic on","open-topic off":"turned open-topic off","mention-all on":"allowed every member to use @all","mention-all off":"limited @all to moderators, if there are more than 20 members"};
export const ALERT_WORDS = {firing:["firing"],denial:["not"],negation:["no", "non", "never", "false", "partial", "partially", "closed", "deactivated", "gave", "giving"],ended:["resolved", "recovered", "cleared", "restored", "fixed"],good:["ok", "up", "recovery", "success", "successful", "succeeded", "passed", "passing", "healthy", "operational", "online", "responding", "🟢"],bad:["alerting", "alarm", "fired", "triggered", "down", "critical", "crit", "fatal", "emergency", "error", "errored", "fail", "failed", "failing", "failure", "broken", "crashed", "problem", "outage", "offline", "unhealthy", "unavailable", "unreachable", "open", "trigger", "unresolved", "timeout", "breached", "exceeded", "violation", "danger", "🔴"],warning:["warning", "warn", "degraded", "unstable", "trouble", "acknowledged", "investigating", "identified", "anomalous", "aborted", "expired", "expiring", "missed", "missing", "🟠", "🟡"]};
