// The browser that WebKitWebDriver starts, a program for GJS. WebKit's own MiniBrowser has only
// private windows under WebDriver. This one also has profiles on disk, downloads, and scripts that
// run before a page. It prints events as lines of JSON, which webkit.js reads.

/* global ARGV */

import Gdk from "gi://Gdk?version=3.0";
import Gtk from "gi://Gtk?version=3.0";
import WebKit from "gi://WebKit2?version=4.1";

const { userDataDir, downloadPath } = JSON.parse(ARGV[0]);

function openWindow(context) {
  const content = new WebKit.UserContentManager();
  const view = new WebKit.WebView({
    webContext: context,
    userContentManager: content,
    isControlledByAutomation: true,
  });
  const window = new Gtk.Window({ child: view });
  let handle;
  const emit = (event, text) => print(JSON.stringify({ handle, event, text }));
  const commands = {
    emit,
    setHandle: (given) => (handle = given),
    resize: (width, height) => window.resize(width, height),
    present: () => window.present(),
    preferDark: (isDark) => (Gtk.Settings.get_default().gtkApplicationPreferDarkTheme = isDark),
    screenshot(path) {
      const picture = Gdk.pixbuf_get_from_window(window.get_window(), 0, 0, ...window.get_size());
      picture.savev(path, "png", [], []);
      emit("screenshot");
    },
    addScript(source) {
      const frames = WebKit.UserContentInjectedFrames.TOP_FRAME;
      const time = WebKit.UserScriptInjectionTime.START;
      content.add_script(WebKit.UserScript.new(source, frames, time, null, null));
    },
  };
  content.register_script_message_handler("browser");
  content.connect("script-message-received::browser", (_, message) => {
    const [name, ...values] = JSON.parse(message.get_js_value().to_json(0));
    commands[name](...values);
  });
  view.connect("resource-load-started", (_, resource) => emit("request", resource.uri));
  view.connect("web-process-terminated", (_, reason) => {
    // No test gets the events of a window that has no handle yet.
    console.warn(`a web process has ended, reason ${reason}`);
    emit("pageerror", "its process has ended");
  });
  view.connect("close", () => window.destroy());
  window.show_all();
  view.grab_focus();
  return view;
}

Gtk.init(null);
const websiteDataManager = userDataDir
  ? new WebKit.WebsiteDataManager({
      baseDataDirectory: userDataDir,
      baseCacheDirectory: userDataDir,
    })
  : WebKit.WebsiteDataManager.new_ephemeral();
const context = new WebKit.WebContext({ websiteDataManager });
context.connect("download-started", (_, download) => {
  download.connect("decide-destination", (_, name) => {
    download.set_destination(`${downloadPath}/${name}`);
    return true;
  });
});
context.connect("automation-started", (_, session) => {
  session.set_application_info(new WebKit.ApplicationInfo());
  session.connect("create-web-view", () => openWindow(context));
});
context.set_automation_allowed(true);
Gtk.main();
