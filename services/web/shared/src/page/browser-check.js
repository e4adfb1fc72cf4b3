// Says what the page needs if the browser cannot show it. It is a script of its own in the syntax of 2009, so that every browser runs it.
// oxlint-disable no-unused-vars, prefer-string-starts-ends-with -- the newer forms would fail in the browsers that this is for
(function () {
  var isGerman = /^de/.test(navigator.language || '');

  function canStore() {
    try {
      return Boolean(window.localStorage);
    } catch (_) {
      return false;
    }
  }

  function need() {
    if (!window.HTMLDialogElement || !Object.hasOwn) {
      return isGerman
        ? 'Dieser Browser ist zu alt. Diese Seite braucht mindestens Chrome oder Edge 93, Safari 15.4 oder Firefox 98. Aktualisieren Sie den Browser oder das Gerät.'
        : 'This browser is too old. This page needs at least Chrome or Edge 93, Safari 15.4 or Firefox 98. Update the browser or the device.';
    }
    if (canStore()) return '';
    return isGerman
      ? 'Diese Seite muss Ihre Anmeldung speichern. Erlauben Sie ihr in den Einstellungen des Browsers Cookies und Websitedaten.'
      : 'This page has to store your sign-in. Allow it cookies and site data in the settings of the browser.';
  }

  var text = need();
  if (!text) return;
  var message = document.createElement('p');
  message.setAttribute('role', 'alert');
  message.lang = isGerman ? 'de' : 'en';
  message.style.cssText = 'max-width: 30em; margin: 3em auto; padding: 1em; font: 1.2em/1.5 sans-serif';
  message.appendChild(document.createTextNode(text));
  document.body.replaceChild(message, document.getElementById('app'));
})();
