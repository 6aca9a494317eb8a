// Records the desktop notifications of a tab instead of showing them.

/** Pass this as the option `before` of a tab. */
export const recordNotifications = (page) =>
  page.evaluateOnNewDocument(() => {
    window.recorded = [];
    Object.defineProperty(Notification, "permission", { value: "granted" });
    ServiceWorkerRegistration.prototype.showNotification = async (title, { body }) =>
      void window.recorded.push(`${title}: ${body}`);
  });

export const notifications = ({ page }) => page.evaluate(() => window.recorded);
