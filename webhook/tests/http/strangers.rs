//! Untrusted clients cannot block the API server.

use tokio::time::sleep;

use crate::{
    client::{Connection, connector, post_head},
    port::{MAPS, Port},
    reviews::{create, large},
};

#[tokio::test]
async fn a12_slow_bodies_do_not_count_as_concurrent_requests() {
    let port = Port::with(2, None).await;
    let body = create("ours", "a");
    let mut slow = Vec::new();
    for _ in 0..8 {
        let mut connection = Connection::open(&port).await;
        connection.write(post_head(MAPS, body.len()) + &body[..body.len() / 2]).await.unwrap();
        slow.push(connection);
    }
    while port.metrics.in_flight.get() < 8 {
        sleep(std::time::Duration::from_millis(5)).await;
    }
    assert_eq!(Connection::open(&port).await.post(MAPS, &body).await.status, 200);
    // Slow bodies are still valid.
    for mut connection in slow {
        connection.write(&body[body.len() / 2..]).await.unwrap();
        assert_eq!(connection.answer().await.unwrap().status, 200);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a11_incomplete_bodies_are_dropped_if_memory_is_needed() {
    let port = Port::open().await;
    let mut stuck = Vec::new();
    for _ in 0..8 {
        let mut connection = Connection::open(&port).await;
        connection.write(post_head(MAPS, 9_000_000)).await.unwrap();
        // The last ones can be refused before they have sent everything.
        let _ = connection.write(vec![b' '; 8_000_000]).await;
        stuck.push(connection);
    }
    assert_eq!(Connection::open(&port).await.post(MAPS, &large(6 * 1024 * 1024)).await.status, 200);
    assert_eq!(stuck[0].answer().await.unwrap().decides_nothing().status, 503);
}

#[cfg(target_os = "linux")] // macOS has only one loopback address.
#[tokio::test]
async fn a12_an_address_with_too_many_connections_loses_only_its_own() {
    let Some(_room) = crate::port::room_for_a_crowd().await else { return };
    let port = Port::open().await;
    let mut known = Connection::open(&port).await;
    assert_eq!(known.post(MAPS, &create("ours", "a")).await.status, 200);
    let connector = connector(&port, None);
    let mut crowd = Vec::new();
    for _ in 0..1_100 {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 2], 0).into()).unwrap();
        let stream = socket.connect(port.address).await.unwrap();
        // Without a handshake, the first connections can time out before the last ones are open.
        crowd.push(connector.connect(port.address.ip().into(), stream).await.unwrap());
    }
    assert_eq!(Connection::open(&port).await.post(MAPS, &create("ours", "a")).await.status, 200);
    assert_eq!(known.post(MAPS, &create("ours", "a")).await.status, 200);
    assert!(port.connections("displaced") >= 70, "{}", port.connections("displaced"));
}
